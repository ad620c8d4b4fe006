<!--
  Renders a Lucide icon by inserting all its shapes as one string of markup. vite.config.ts
  substitutes this component for the library's own, which is ten times slower. That matters because
  a page has dozens of icons.
-->
<script lang="ts" module>
  type Shape = [tag: string, attributes: Record<string, string | number>];

  const toMarkup = (shapes: Shape[]) =>
    shapes
      .map(
        ([tag, attributes]) =>
          `<${tag} ${Object.entries(attributes)
            .map(([name, value]) => `${name}="${value}"`)
            .join(" ")} />`,
      )
      .join("");
</script>

<script lang="ts">
  let { icon, size = 24, "aria-label": label }: { icon: { node: Shape[] }; size?: number; "aria-label"?: string } = $props();
</script>

<svg
  viewBox="0 0 24 24"
  width={size}
  height={size}
  fill="none"
  stroke="currentColor"
  stroke-width="2"
  stroke-linecap="round"
  stroke-linejoin="round"
  role={label && "img"}
  aria-label={label}
  aria-hidden={label ? undefined : "true"}
>
  {@html toMarkup(icon.node)}
</svg>
