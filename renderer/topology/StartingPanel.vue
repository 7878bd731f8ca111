<template>
  <!-- It has no spinner: without a graphics card, drawing one would take processor time from the nodes. -->
  <section class="stack-2 side-section" role="status">
    <h2>The demo is starting</h2>
    <p class="muted">
      The demo first simulates one day of operation, so that there are guests, backups and a power outage to explore.
    </p>
    <p class="muted">The cluster will be ready in a moment.</p>
  </section>
</template>
