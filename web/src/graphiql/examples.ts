// The tabs that GraphiQL opens with. They need no variables, and change nothing as they are.

export const examples: readonly string[] = [
  `# Lists the nodes.
# The book icon opens the reference.
query ListNodes {
  nodes {
    edges {
      node {
        id hostname role availability
        health { state }
      }
    }
  }
}
`,
  `# Replace web-1 with one of your nodes.
# Remove dryRun to really drain it.
mutation DrainNode {
  drainNodes(input: {
    nodes: ["web-1"]
    reason: "new disks"
    dryRun: true
  }) {
    state
    summary
    warnings { code message }
    failure { code message hint }
  }
}
`,
  `# Sends an event when a node's health or
# availability changes.
subscription WatchNodes {
  nodeChanged(fields: [HEALTH, AVAILABILITY]) {
    at
    node {
      id hostname availability
      health { state summary }
    }
  }
}
`,
  `# Shows who last changed the availability
# and the role of each node.
query WhoChangedNodes {
  nodes {
    edges {
      node {
        hostname
        lastAvailabilityChange {
          new at actor { name } reason
        }
        lastRoleChange {
          new at actor { name } reason
        }
      }
    }
  }
}
`,
];
