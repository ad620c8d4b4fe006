<!-- The client certificates. Certificates that need attention come first. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Rights from "../../components/Rights.svelte";
  import { del } from "../../lib/api";
  import { many } from "../../lib/format";
  import { CLEARANCES } from "../../lib/grants";
  import { done } from "../../lib/notices.svelte";
  import { mayManage, session } from "../../lib/session.svelte";
  import { isSoon, replacedIn, SHOWN, type Certificate } from "./access";
  import Edit from "./Edit.svelte";
  import Expires from "./Expires.svelte";
  import NewCertificate from "./NewCertificate.svelte";

  let { list, filter, changed }: { list: Certificate[]; filter: string; changed: () => void } = $props();

  let asking = $state.raw<{ to: "edit" | "replace" | "revoke"; c: Certificate } | null>(null);

  const replaced = $derived(replacedIn(list));
  const found = $derived(
    list
      .filter((c) => `${c.Name} ${c.Thumbprint}`.toLowerCase().includes(filter))
      .sort((a, b) => Number(isSoon(b.NotAfter)) - Number(isSoon(a.NotAfter))),
  );

  function close() {
    asking = null;
    changed();
  }

  async function revoke(c: Certificate) {
    await del("admin/certificates", { query: { thumbprint: c.Thumbprint } });
    done(`Certificate ${c.Name} revoked.`);
  }
</script>

<section class="card list" aria-label="Certificates">
  <header><h2>Certificates</h2></header>
  {#if found.length > 0}
    <div class="scroll">
      <table class="plain">
        <thead>
          <tr><th>Name</th><th>Clearance</th><th>Databases</th><th>Expires</th><th><span class="hidden-text">Actions</span></th></tr>
        </thead>
        <tbody>
          {#each found.slice(0, SHOWN) as c (c.Thumbprint)}
            {@const own = c.Thumbprint === session.me?.Thumbprint}
            <tr>
              <td class="name">
                <b>{c.Name}</b>
                {#if own}<span class="tag">You</span>{/if}
                {#if replaced.has(c)}<span class="tag warn" title="A newer certificate has the same name">Replaced</span>{/if}
                <div class="soft small mono" title={c.Thumbprint}>{c.Thumbprint.slice(0, 12)}…</div>
              </td>
              <td>{CLEARANCES[c.SecurityClearance]}</td>
              <td><Rights grant={c} /></td>
              <td><Expires of={c} /></td>
              <td class="actions">
                {#if mayManage(c.SecurityClearance)}
                  <button class="button bare" aria-label="Edit {c.Name}" onclick={() => (asking = { to: "edit", c })}>Edit</button>
                  <button class="button bare" aria-label="Replace {c.Name}" onclick={() => (asking = { to: "replace", c })}>Replace</button>
                  <button
                    class="button bare danger"
                    aria-label="Revoke {c.Name}"
                    disabled={own}
                    title={own ? "You are signed in with this certificate" : undefined}
                    onclick={() => (asking = { to: "revoke", c })}
                  >
                    Revoke
                  </button>
                {/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
    {#if found.length > SHOWN}<p class="soft">And {many(found.length - SHOWN, "more certificate")}. Use the filter to find one.</p>{/if}
  {:else}
    <p class="soft">{filter ? "No certificates match." : "No certificates yet. Create one for each person and program."}</p>
  {/if}
</section>

{#if asking?.to === "edit"}
  <Edit of={asking.c} {close} />
{:else if asking?.to === "replace"}
  <NewCertificate old={asking.c} {close} />
{:else if asking}
  {@const { c } = asking}
  <Confirm title="Revoke {c.Name}?" act="Revoke certificate" yes={() => revoke(c)} {close}>
    <p>Clients with this certificate lose access to all nodes, and their open connections end.</p>
    <p class="soft mono">{c.Thumbprint}</p>
  </Confirm>
{/if}
