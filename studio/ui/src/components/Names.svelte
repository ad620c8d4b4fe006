<!-- Checkboxes for choosing some of many names. An empty selection means all of them. -->
<script lang="ts" module>
  // parseNameList and formatNameList convert between a URL parameter and a list of names.
  export const listed = (text: string | undefined): string[] => (text ? text.split(",").map(decodeURIComponent) : []);
  export const list = (names: string[]): string => names.map(encodeURIComponent).join(",");
</script>

<script lang="ts">
  let {
    title,
    all,
    names,
    chosen,
    choose,
  }: {
    title: string;
    all: string; // the label for an empty selection, such as "All collections"
    names: { name: string; title: string }[];
    chosen: string[];
    choose: (names: string[]) => void;
  } = $props();

  const toggle = (name: string) => choose(chosen.includes(name) ? chosen.filter((n) => n !== name) : [...chosen, name]);
</script>

<fieldset>
  <legend>{title}</legend>
  <label class="check">
    <input type="checkbox" checked={chosen.length === 0} disabled={chosen.length === 0} onchange={() => choose([])} />
    {all}
  </label>
  <div class="names">
    {#each names as { name, title } (name)}
      <label class="check"><input type="checkbox" checked={chosen.includes(name)} onchange={() => toggle(name)} /> {title}</label>
    {/each}
  </div>
</fieldset>

<style>
  fieldset {
    display: grid;
    gap: 6px;
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 6px;
    font-weight: 550;
  }
  .names {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(190px, 1fr));
    gap: 6px 16px;
    max-height: 180px;
    overflow: auto;
  }
</style>
