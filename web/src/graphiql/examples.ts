// The tabs that GraphiQL opens with. They need no variables, so each runs as it is.

export const examples: readonly string[] = [
  `# Lists the nodes. The book icon on the left opens the reference.
query ListNodes {
  nodes {
    edges {
      node { id hostname role availability status { state } }
    }
  }
}
`,
  `# Sends an event when a node goes down or comes back, or is drained, paused or activated.
subscription WatchNodes {
  nodeChanged(fields: [HEALTH, AVAILABILITY]) {
    at
    node { id hostname availability health { state summary } }
  }
}
`,
  `# Shows who last drained, paused or activated each node, and who promoted or demoted it.
query WhoChangedNodes {
  nodes {
    edges {
      node {
        hostname
        lastAvailabilityChange { new at actor { name } reason }
        lastRoleChange { new at actor { name } reason }
      }
    }
  }
}
`,
];
