<!-- The last step of the setup. The page's listener has closed, so a reload would lose the API key. -->
<script lang="ts">
  import { saveFile } from "../lib/files";
  import Copyable from "../views/access/Copyable.svelte";
  import type { Result } from "./setup";

  let { result }: { result: Result } = $props();

  function download(name: string, base64 = "") {
    saveFile(name, [Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))], "application/octet-stream");
  }
</script>

<p>
  Its address is <code>{result.URL}</code>. To restart it, use the same command: it reads your choices from
  <code>{result.SettingsFile}</code>.
</p>
{#each result.Warnings ?? [] as warning}<p class="warning" role="alert">{warning}</p>{/each}

{#if result.JoinCommand}
  <section class="card">
    <h2>Add nodes</h2>
    <p>
      Run <code>rookery serve --setup</code> on each other machine, choose <b>Join a cluster</b>, and paste this line.
      {#if result.APIKey}It is valid for an hour.{/if}
    </p>
    <Copyable text={result.JoinCommand} noun="command" />
  </section>
{/if}

{#if result.APIKey}
  <section class="card">
    <h2>Sign in</h2>
    <p><b>Copy this API key now. It is shown only once.</b> It gives full access for 24 hours.</p>
    <Copyable text={result.APIKey} noun="key" />
    <p>
      For later, keep the administrator's certificate in a safe place. Unless the node has a public certificate, your browser warns about it
      until you import <code>ca.pem</code> as an authority.
    </p>
    <p>
      <button class="button" onclick={() => download("admin.pfx", result.AdminPFX)}>Download admin.pfx</button>
      <button class="button" onclick={() => download("ca.pem", result.AuthorityPEM)}>Download ca.pem</button>
    </p>
  </section>
{/if}

<div><a class="button primary" href="{result.URL}/studio/" target="_blank">Open the Studio</a></div>
