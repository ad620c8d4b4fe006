<!--
  A diagram of the nodes, their connections, the leader and the owners of tasks. A change of leader
  or owner is animated. The tables give the same information as text. Each node is drawn as a card,
  and each task as a chip: a small circle on the lower edge of its owner's card.
-->
<script lang="ts">
  import Crown from "@lucide/svelte/icons/crown";

  import { formatCount, formatDuration, pluralize, formatTime } from "../../lib/format";
  import { isUnreachable, laggingLinks, getNodeState, type ClusterNode, type ClusterStatus } from "./cluster";
  import { taskKind } from "../tasks/kinds";
  import { taskKey, STATE_TONES, type Task } from "../tasks/tasks";

  let { status, tasks }: { status: ClusterStatus; tasks: Task[] } = $props();

  interface Point {
    x: number;
    y: number;
  }

  const CARD_HEIGHT = 52; // in pixels, like all sizes in this file
  const CHIP_SIZE = 22;
  const VISIBLE_LAG_MS_MIN = 500; // shorter lag comes and goes with every write

  let width = $state(0);

  const nodes = $derived(status.Nodes);
  const narrow = $derived(width < (nodes.length > 4 ? 680 : 500));
  const cardWidth = $derived(narrow ? 52 : 190);
  const height = $derived(nodes.length === 2 ? 110 : nodes.length <= 4 ? 280 : 380);

  // positions holds the center of each node's card, by node tag. Two nodes are placed side by side,
  // and more nodes on an ellipse around the center.
  const positions = $derived.by(() => {
    const n = nodes.length;
    // The angle of the first node, in half turns: left, upper left or top.
    const startAngle = n === 2 ? 1 : n === 4 ? 1.25 : 1.5;
    const angles = nodes.map((_, i) => Math.PI * (startAngle + (2 * i) / n));
    // scaleToRange stretches values so that the lowest becomes `from` and the highest becomes `to`.
    // If all values are about equal, they go to the middle of the range.
    const scaleToRange = (values: number[], from: number, to: number) => {
      const [low, high] = [Math.min(...values), Math.max(...values)];
      return values.map((v) => from + (to - from) * (high - low < 0.01 ? 0.5 : (v - low) / (high - low)));
    };
    const margin = Math.max(cardWidth / 2 + 16, (width - 560) / 2);
    const [xs, ys] = [scaleToRange(angles.map(Math.cos), margin, width - margin), scaleToRange(angles.map(Math.sin), 42, height - 42)];
    return new Map(nodes.map((node, i) => [node.Tag, { x: xs[i]!, y: ys[i]! }]));
  });

  const interpolate = (a: Point, b: Point, fraction: number) => ({ x: a.x + (b.x - a.x) * fraction, y: a.y + (b.y - a.y) * fraction });

  // linkPath returns an SVG path from the edge of one card to the edge of another, shifted by
  // offset pixels to the right of the line between their centers.
  function linkPath(a: Point, b: Point, offset = 0) {
    const [dx, dy] = [b.x - a.x, b.y - a.y];
    // The fraction of the line that is cut off at each end: the part under a card, plus a small
    // gap.
    const inset = Math.min((cardWidth / 2 + 6) / Math.abs(dx), (CARD_HEIGHT / 2 + 12) / Math.abs(dy), 0.5);
    const step = offset / (Math.hypot(dx, dy) || 1);
    const [from, to] = [inset, 1 - inset]
      .map((fraction) => interpolate(a, b, fraction))
      .map((p) => `${p.x - dy * step} ${p.y + dx * step}`);
    return `M${from}L${to}`;
  }

  // describeLink returns how to draw the line between two nodes, and its label. kind is "up",
  // "down" (a node does not respond or is away), "disconnected" (neither node can connect to the
  // other), "one-way" (one node cannot connect to the other), or "catching-up" (one node is the
  // mentor that brings a replica on the other up to date). For the last two kinds, the result's
  // `from` is the node that cannot connect or the mentor, and `to` is the other node.
  function describeLink(a: ClusterNode, b: ClusterNode): { kind: string; from: string; to: string; text: string } {
    const line = (kind: string, text = "", from = a.Tag, to = b.Tag) => ({ kind, text, from, to });
    if (!a.Responds || !b.Responds) return line("down");
    if (isUnreachable(a, b) && isUnreachable(b, a)) return line("disconnected", "No link");
    const [from, to] = isUnreachable(b, a) ? [b, a] : [a, b];
    if (isUnreachable(from, to)) return line("one-way", `${from.Tag} can't reach ${to.Tag}`, from.Tag, to.Tag);
    const isAway = (n: ClusterNode) => n.AwaySince && !status.Databases.some((d) => d.Links.some((l) => l.To === n.Tag && l.Connected));
    // The leader marks a node as away some seconds before the node shows as unresponsive. The lines
    // of such a node are drawn as down at once, unless replication to it is still connected.
    if (isAway(a) || isAway(b)) return line("down");
    const connectsBoth = (...tags: (string | null)[]) => tags.includes(a.Tag) && tags.includes(b.Tag);
    const catchingUp = status.Databases.flatMap((d) =>
      d.CatchingUp.filter((c) => connectsBoth(c.Node, c.Mentor)).map((c) => ({
        ...c,
        link: d.Links.find((l) => l.From === c.Mentor && l.To === c.Node),
      })),
    );
    if (catchingUp[0]) {
      const pending = catchingUp.reduce((sum, c) => sum + (c.link?.Pending ?? 0), 0);
      return line("catching-up", pending ? `${formatCount(pending)} to go` : "Catching up", catchingUp[0].Mentor!, catchingUp[0].Node);
    }
    const lagging = laggingLinks(
      status.Databases.flatMap((d) => d.Links.filter((l) => connectsBoth(l.From, l.To) && d.Members.includes(l.To))),
      nodes,
    );
    if (lagging.some((l) => !l.Connected)) return line("up", "Not replicating");
    const lag = Math.max(0, ...lagging.map((l) => l.LagInMs));
    return line("up", lag >= VISIBLE_LAG_MS_MIN ? formatDuration(lag) : "");
  }

  const lines = $derived(
    nodes.flatMap((a, i) =>
      nodes.slice(i + 1).map((b, j) => {
        // A line between nodes that are not neighbors on the ellipse crosses other lines. Its label
        // is placed off center, so that it does not overlap their labels.
        const crosses = j > 0 && j < nodes.length - 2;
        return {
          key: `${a.Tag}-${b.Tag}`,
          ...describeLink(a, b),
          label: interpolate(positions.get(a.Tag)!, positions.get(b.Tag)!, crosses ? 0.36 : 0.5),
        };
      }),
    ),
  );

  const tasksByOwner = $derived(new Map(nodes.map((n) => [n.Tag, tasks.filter((t) => t.Owner === n.Tag)])));
  // The number of chips that fit on a card. Further tasks are not drawn.
  const chipsMax = $derived(Math.floor((cardWidth - 10) / CHIP_SIZE));
  const chips = $derived(
    tasks.flatMap((task) => {
      const at = positions.get(task.Owner ?? "");
      const i = tasksByOwner.get(task.Owner ?? "")?.indexOf(task) ?? 0;
      return at && i < chipsMax ? [{ task, x: at.x + cardWidth / 2 - 14 - i * CHIP_SIZE, y: at.y + CARD_HEIGHT / 2 + 3 }] : [];
    }),
  );

  const chipIcons = $derived(new Map(chips.map(({ task }) => [taskKind(task).group, taskKind(task).icon])));

  // leader is the position of the leader's card. leaderBadge is the position of the badge with the
  // crown: on top of that card, or in the center of the diagram if there is no leader.
  const leader = $derived(positions.get(status.Leader ?? ""));
  const leaderBadge = $derived(
    leader ? { x: leader.x, y: leader.y - CARD_HEIGHT / 2 - 3 } : { x: width / 2, y: height / 2 + (nodes.length === 3 ? 20 : 0) },
  );

  // nodeDetail returns the second line of text on a node's card.
  function nodeDetail(n: ClusterNode) {
    if (!n.Responds) return n.LastHeard ? `since ${formatTime(n.LastHeard).slice(11)}` : "";
    const taskCount = tasksByOwner.get(n.Tag)?.length;
    const mentored = status.Databases.flatMap((d) => d.CatchingUp).filter(
      (c) => c.Mentor === n.Tag && nodes.some((to) => to.Tag === c.Node && to.Responds),
    );
    if (getNodeState(n).name !== "up") return n.Role + (taskCount ? `, ${pluralize(taskCount, "task")}` : "");
    return mentored.length ? `feeds ${pluralize(mentored.length, "replica")}` : taskCount ? `owns ${pluralize(taskCount, "task")}` : "";
  }

  const toTranslate = (p: Point) => `${p.x}px ${p.y}px`;
</script>

<div class={["diagram", { narrow }]} style:height="{height}px" bind:clientWidth={width} aria-hidden="true">
  {#if width}
    <svg>
      {#each ["up", "disconnected", "catching-up"] as kind (kind)}
        <marker id="arrow-{kind}" class={kind} viewBox="0 0 8 8" refX="7" refY="4" markerWidth="4.5" markerHeight="4.5" orient="auto">
          <path d="M0 0L8 4L0 8z" />
        </marker>
      {/each}
      {#each lines as l (l.key)}
        {const [a, b] = $derived([positions.get(l.from)!, positions.get(l.to)!])}
        <g data-link={l.key} data-state={l.kind}>
          {#if l.kind === "one-way"}
            <path class="line disconnected" d={linkPath(a, b, 5)} marker-end="url(#arrow-disconnected)" />
            <path class="line up" d={linkPath(b, a, 5)} marker-end="url(#arrow-up)" />
          {:else}
            <path class="line {l.kind}" d={linkPath(a, b)} marker-end={l.kind === "catching-up" ? "url(#arrow-catching-up)" : undefined} />
          {/if}
        </g>
      {/each}
    </svg>
    {#each lines as l (l.key)}
      {#if l.text}<span class="positioned label {l.kind}" style:translate={toTranslate(l.label)}>{l.text}</span>{/if}
    {/each}
    {#each nodes as n (n.Tag)}
      {const nodeState = $derived(getNodeState(n))}
      <div
        class={["positioned node", nodeState.name, { leader: n.Tag === status.Leader }]}
        data-node={n.Tag}
        data-state={nodeState.name}
        style:width="{cardWidth}px"
        style:height="{CARD_HEIGHT}px"
        style:translate={toTranslate(positions.get(n.Tag)!)}
      >
        {#key `${nodeState.name} ${n.Role} ${n.Role === "Leader" && status.Term}`}<i class="ripple"></i>{/key}
        <b>{n.Tag}</b>
        <div><strong>{nodeState.name === "up" ? n.Role : nodeState.label}</strong><span class="muted small">{nodeDetail(n)}</span></div>
      </div>
    {/each}
    {#each chips as c (taskKey(c.task))}
      {const kind = $derived(taskKind(c.task))}
      <span
        class="positioned chip {(status.Leader && STATE_TONES[c.task.State]) || 'muted'}"
        data-task={taskKey(c.task)}
        data-owner={c.task.Owner}
        title="{kind.title} “{c.task.Name}” of {c.task.Database}: {c.task.State}"
        style:translate={toTranslate(c)}
      >
        <kind.icon size={12} />
      </span>
    {/each}
    <span
      class={["positioned leader-badge", { "no-leader": !leader }]}
      data-leader={status.Leader ?? ""}
      style:translate={toTranslate(leaderBadge)}
    >
      <Crown size={12} />{leader ? `Term ${formatCount(status.Term)}` : "No leader"}
    </span>
  {/if}
</div>
{#if chips.length || lines.some((l) => l.kind === "catching-up")}
  <p class="muted small" aria-hidden="true">
    {#if chips.length}
      Each circle is a task, shown at its owner:
      {#each chipIcons as [group, Icon] (group)}<span class="legend"><Icon size={12} /> {group}</span>{/each}
    {/if}
    {#if lines.some((l) => l.kind === "catching-up")}Moving dashes are data on its way from a mentor.{/if}
  </p>
{:else}<p class="small" aria-hidden="true">&nbsp;</p>{/if}

<style>
  .diagram {
    position: relative;
    overflow: hidden;
  }
  p {
    text-align: center;
  }
  .legend {
    display: inline-flex;
    align-items: center;
    gap: 3px;
    margin: 0 5px;
    vertical-align: bottom;
  }
  svg {
    position: absolute;
    width: 100%;
    height: 100%;
  }
  .line {
    fill: none;
    stroke: color-mix(in srgb, var(--muted) 45%, transparent);
    stroke-width: 2;
    transition: d 0.8s ease-in-out;
  }
  .line.disconnected,
  .line.down {
    stroke: var(--error);
    stroke-dasharray: 2 6;
  }
  .line.down {
    opacity: 0.5;
  }
  .line.catching-up {
    stroke: var(--accent);
    stroke-dasharray: 7 5;
    animation: flow 0.6s linear infinite;
  }
  marker.up {
    fill: var(--muted);
  }
  marker.disconnected {
    fill: var(--error);
  }
  marker.catching-up {
    fill: var(--accent);
  }
  .positioned {
    position: absolute;
    top: 0;
    left: 0;
    transform: translate(-50%, -50%);
    white-space: nowrap;
    transition: translate 0.8s ease-in-out;
  }
  .label {
    padding: 1px 7px;
    border-radius: 10px;
    background: var(--surface);
    color: var(--muted);
    font-size: var(--font-size-sm);
    font-variant-numeric: tabular-nums;
  }
  .label.disconnected,
  .label.one-way {
    background: var(--error-bg);
    color: var(--error);
  }
  .label.catching-up {
    background: var(--selected-bg);
    color: var(--text);
  }
  .node {
    --status-color: var(--accent);
    display: flex;
    align-items: center;
    gap: 9px;
    padding: 0 9px;
    border: 1px solid var(--border);
    border-radius: 8px;
    background: var(--surface-raised);
  }
  .node > div {
    display: grid;
    line-height: 1.25;
  }
  .node > div > * {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .narrow .node > div {
    display: none;
  }
  .node b {
    display: grid;
    place-items: center;
    min-width: 32px;
    height: 32px;
    padding: 0 5px;
    border-radius: 6px;
    background: var(--selected-bg);
  }
  .node.leader b {
    background: var(--accent);
    color: var(--on-accent);
  }
  .node:is(.suspect, .unhealthy, .settings-mismatch) {
    --status-color: var(--warning);
    --status-bg: var(--warning-bg);
  }
  .node.away {
    --status-color: var(--error);
    --status-bg: var(--error-bg);
  }
  .node.draining {
    --status-color: var(--muted);
    --status-bg: var(--hover-bg);
  }
  .node:is(.leader, :not(.up)) {
    border-color: var(--status-color);
  }
  .node:not(.up) b {
    background: var(--status-bg);
    color: var(--status-color);
  }
  .node:is(.suspect, .away, .draining) {
    border-style: dashed;
  }
  .ripple {
    position: absolute;
    inset: -1px;
    border-radius: 8px;
    animation: ripple 1.2s ease-out;
  }
  :is(.suspect, .unhealthy) > .ripple {
    animation-iteration-count: infinite;
  }
  .chip {
    display: grid;
    place-items: center;
    width: 20px;
    height: 20px;
    border: 1px solid;
    border-radius: 50%;
    background: var(--surface-raised);
  }
  .leader-badge {
    display: flex;
    align-items: center;
    gap: 4px;
    padding: 0 8px;
    border-radius: 10px;
    background: var(--accent);
    color: var(--on-accent);
    font-size: var(--font-size-sm);
  }
  .leader-badge.no-leader {
    --status-color: var(--error);
    background: var(--error-bg);
    color: var(--error);
    animation: ripple 1.2s ease-out infinite;
  }
  @keyframes flow {
    to {
      stroke-dashoffset: -12;
    }
  }
  @keyframes ripple {
    from {
      box-shadow: 0 0 0 0 color-mix(in srgb, var(--status-color) 55%, transparent);
    }
    to {
      box-shadow: 0 0 0 14px transparent;
    }
  }
</style>
