<!-- A card with labeled statistics. Some of them link to the items that they count. -->
<script lang="ts">
  let { title, stats }: { title: string; stats: [name: string, value: string, link?: string][] } = $props();
</script>

<section class="card">
  <h2>{title}</h2>
  <dl>
    {#each stats as [name, value, link] (name)}
      <div>
        <dt class="muted">{name}</dt>
        <dd>
          {#if link}<a href={link}>{value}</a>{:else}{value}{/if}
        </dd>
      </div>
    {/each}
  </dl>
</section>

<style>
  dl {
    display: grid;
    gap: 5px;
    margin: 10px 0 0;
  }
  div {
    display: flex;
    justify-content: space-between;
    gap: 16px;
  }
  dt {
    flex: none;
  }
  dd {
    min-width: 0;
    margin: 0;
    font-variant-numeric: tabular-nums;
    overflow-wrap: anywhere;
    text-align: right;
  }
</style>
