<!-- The choices of the setup page. After a failed attempt they stay, so that the user can correct them. -->
<script lang="ts">
  import { errorMessage } from "../lib/api";
  import RadioOption from "../views/backups/RadioOption.svelte";
  import { applySetup, parseJoinCommand, type Environment, type Result } from "./setup";

  let { environment, onDone }: { environment: Environment; onDone: (result: Result) => void } = $props();

  let mode = $state<"secured" | "unsecured" | "join">("secured");
  let joinCommand = $state("");
  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let host = $state(environment.Hosts[0] ?? "");
  let port = $state(8080);
  let listenIp = $state("");
  let production = $state(true);
  let allowPrivateNetwork = $state(false);
  let acme = $state({ enabled: false, names: "", email: "", agreed: false });
  let busy = $state(false);
  let failure = $state("");

  const join = $derived(parseJoinCommand(mode === "join" ? joinCommand : ""));
  // A joining node is secured if its cluster is.
  const secured = $derived(mode !== "unsecured" && !join.JoinURL.startsWith("http:"));
  const ordersCertificate = $derived(secured && acme.enabled);

  async function submit() {
    if (busy) return;
    busy = true;
    failure = "";
    try {
      if (mode === "join" && !join.JoinURL) throw new Error("The join command has no URL. Copy the whole line from the first node.");
      const order = { Names: acme.names.split(/[\s,;]+/).filter(Boolean), Email: acme.email, AgreeToTerms: acme.agreed };
      const result = await applySetup({
        ...join,
        Secured: secured,
        Host: host.trim(),
        Port: port,
        ListenIP: listenIp.trim(),
        Production: secured && production,
        AllowPrivateNetwork: !secured && allowPrivateNetwork,
        ACME: ordersCertificate ? order : null,
      });
      onDone(result);
    } catch (e) {
      failure = errorMessage(e);
    }
    busy = false;
  }
</script>

<form onsubmit={(event) => (event.preventDefault(), submit())} spellcheck="false" autocomplete="off">
  <section class="card">
    <h2>Cluster</h2>
    <RadioOption name="mode" value="secured" bind:group={mode} title="New secured cluster">
      Uses TLS, and serves only users with a certificate or an API key. One node is enough.
    </RadioOption>
    <RadioOption name="mode" value="unsecured" bind:group={mode} title="New unsecured cluster">
      For development. Anyone who reaches it can read and delete all data.
    </RadioOption>
    <RadioOption name="mode" value="join" bind:group={mode} title="Join a cluster">
      Adds this server to a cluster that is running.
    </RadioOption>
    {#if mode === "join"}
      <label class="field">
        <span>Join command from the first node</span>
        <input class="input mono" required bind:value={joinCommand} placeholder="rookery serve --join …" />
      </label>
    {/if}
  </section>

  <section class="card">
    <h2>Address</h2>
    <div class="address">
      <label class="field"><span>Host</span><input class="input" required bind:value={host} list="hosts" /></label>
      <label class="field"><span>Port</span><input class="input" required type="number" min="1" max="65535" bind:value={port} /></label>
      <label class="field">
        <span>Listen address</span><input class="input" bind:value={listenIp} list="hosts" placeholder="Automatic" />
      </label>
    </div>
    <datalist id="hosts">
      {#each environment.Hosts as address}<option value={address}></option>{/each}
    </datalist>
    <p class="muted small">
      Clients and other nodes connect to this host and port. Behind NAT, also enter the local IP address to listen on.
    </p>
  </section>

  <section class="card">
    <h2>Security</h2>
    {#if secured}
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={production} /> Production mode: refuse settings that are only for development
      </label>
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={acme.enabled} /> Order a public certificate (ACME), which browsers trust
      </label>
    {:else}
      <label class="checkbox-label">
        <input type="checkbox" bind:checked={allowPrivateNetwork} /> Allow full access from the private network
      </label>
      <p class="muted small">Without this, the host must be 127.0.0.1, and all nodes must run on this machine.</p>
    {/if}
    {#if ordersCertificate}
      <label class="field">
        <span>Certificate names</span><input class="input" bind:value={acme.names} placeholder="Same as the host" />
      </label>
      <p class="muted small">
        {#if environment.ChallengeAddress}
          The authority must reach port 80 of each name. This node responds on <code>{environment.ChallengeAddress}</code>. For wildcards,
          start the server with a DNS hook.
        {:else}
          The server's DNS hook proves that the names are yours. Enter the same wildcard on all nodes, and they share one certificate.
        {/if}
      </p>
      <label class="field"><span>Contact email (optional)</span><input class="input" type="email" bind:value={acme.email} /></label>
      <label class="checkbox-label">
        <input type="checkbox" required bind:checked={acme.agreed} /> I agree to the terms of service of {environment.ACMEDirectory}
      </label>
    {/if}
  </section>

  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  <p><button class="button primary" disabled={busy}>{busy ? "Starting…" : "Start node"}</button></p>
  <p class="muted small">
    {#if busy && ordersCertificate}Ordering a certificate can take five minutes. Keep this page open.
    {:else}The node keeps its data and these choices in <code>{environment.DataDir}</code>.{/if}
  </p>
</form>

<style>
  .address {
    display: grid;
    grid-template-columns: minmax(0, 3fr) 84px minmax(0, 2fr);
    align-items: end;
    gap: 10px;
  }
  .input {
    width: 100%;
  }
</style>
