<!-- Lists all credentials with their permissions, and points out which ones expire soon. -->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import Problem from "../../components/Problem.svelte";
  import { place, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { judge, type ApiKey, type Certificate } from "./access";
  import ApiKeys from "./ApiKeys.svelte";
  import Certificates from "./Certificates.svelte";
  import JoinTokens from "./JoinTokens.svelte";
  import NewCertificate from "./NewCertificate.svelte";
  import NewKey from "./NewKey.svelte";
  import NewToken from "./NewToken.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import UploadCertificate from "./UploadCertificate.svelte";
  import Verdict from "../../components/Verdict.svelte";

  const certificates = new Polled<{ Results: Certificate[] }>("admin/certificates", () => ({ metadataOnly: true }));
  const keys = new Polled<{ Results: ApiKey[] }>("admin/api-keys");

  let tokens = $state<JoinTokens>();
  let asking = $state<"" | "certificate" | "upload" | "key" | "token">("");

  const filter = $derived((place.query.filter ?? "").trim().toLowerCase());
  const failure = $derived(certificates.failure ?? keys.failure);

  function close() {
    void (asking === "token" ? tokens : asking === "key" ? keys : certificates)?.refresh();
    asking = "";
  }
</script>

<div class="bar">
  <button class="button main" onclick={() => (asking = "certificate")}><Plus size={15} /> New certificate</button>
  <button class="button" onclick={() => (asking = "key")}>New API key</button>
  {#if may("cluster admin")}<button class="button" onclick={() => (asking = "token")}>New join token</button>{/if}
  <button class="button bare" onclick={() => (asking = "upload")}>Upload certificate</button>
  <input
    class="input push"
    type="search"
    placeholder="Filter by name"
    aria-label="Filter by name"
    value={place.query.filter ?? ""}
    oninput={(event) => setQuery({ filter: event.currentTarget.value })}
  />
</div>
{#if failure}<Problem error={failure} />{/if}
<div class="body">
  {#if certificates.value && keys.value}<Verdict {...judge(certificates.value.Results, keys.value.Results)} />{/if}
  {#if certificates.value}<Certificates list={certificates.value.Results} {filter} changed={certificates.refresh} />{/if}
  {#if keys.value}<ApiKeys list={keys.value.Results} {filter} changed={keys.refresh} />{/if}
  {#if may("cluster admin")}<JoinTokens bind:this={tokens} {filter} />{/if}
</div>

{#if asking === "certificate"}
  <NewCertificate {close} />
{:else if asking === "upload"}
  <UploadCertificate {close} />
{:else if asking === "key"}
  <NewKey accounts={[...new Set(keys.value?.Results.map((k) => k.Account))]} {close} />
{:else if asking === "token"}
  <NewToken {close} />
{/if}
