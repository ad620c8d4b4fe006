<!-- A radio button with a line of explanation. -->
<script lang="ts" generics="T extends string">
  import type { Snippet } from "svelte";

  let {
    name,
    value,
    group = $bindable(),
    title,
    children,
  }: { name: string; value: T; group: T; title: string; children: Snippet } = $props();

  const id = $props.id();
</script>

<label>
  <input type="radio" {name} {value} checked={group === value} aria-label={title} aria-describedby={id} onchange={() => (group = value)} />
  <div>
    {title}
    <div {id} class="muted small">{@render children()}</div>
  </div>
</label>

<style>
  label {
    display: flex;
    align-items: baseline;
    gap: 8px;
  }
  input {
    translate: 0 2px;
  }
</style>
