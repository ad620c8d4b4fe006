<!-- A tag for a database that would not survive the loss of a node. -->
<script lang="ts">
  let { members }: { members: string[] } = $props();
</script>

<span class="tag warning" title="Only node {members.join(', ')} has all the data. The database won't survive the loss of that node.">
  One replica
</span>
