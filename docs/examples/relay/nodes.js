// The documents for the Relay compiler. With Relay's Babel plugin, they would be next to the code that uses them.
import { graphql } from 'relay-runtime';

graphql`
  fragment nodesRow on Node { id hostname role availability health { state } lastAvailabilityChange { at } }
`;
graphql`
  fragment nodesDetails on Node {
    id availability labels { key value } health { cause } lastAvailabilityChange { reason }
    events(first: 3) { at node { id availability } }
  }
`;
graphql`
  query nodesListQuery {
    nodes(first: 100) @connection(key: "List_nodes") {
      __id eventCursor edges { node { ...nodesRow @relay(mask: false) } }
    }
  }
`;
graphql`
  query nodesDetailQuery($ref: NodeRef!) { node(ref: $ref) { ...nodesDetails @relay(mask: false) } }
`;
// Each event removes the node's row, and main.js adds it again if the node still exists.
graphql`
  subscription nodesSubscription($after: String, $connections: [ID!]!) {
    nodeChanged(after: $after) {
      cursor kind changes { path old new }
      node { id @deleteEdge(connections: $connections) }
      currentNode { ...nodesRow ...nodesDetails }
    }
  }
`;
