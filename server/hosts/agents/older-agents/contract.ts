// The GraphQL schema for agents up to 0.1.0 (fb85647). It is frozen: do not add new commands.

// The inputs are untyped scalars here, because the schemas of protocol/messages.ts validate them for all
// agents.
export const legacyAgentSchema = `
scalar AuditHeadInput
scalar CompleteInput
scalar EnrolInput
scalar NoticeInput
scalar RecalledInput
scalar ReportInput
scalar WitnessInput

type AnswerProbes { nonce: String!, points: [ProbePoint!]!, seconds: Float! }
type AttachPayload { heartbeatSeconds: Int!, host: ID!, recall: Boolean! }
type AuditHead { at: String!, generation: ID!, hash: String!, seq: Int!, server: ID!, signature: String! }
type Command { body: CommandBody!, expiresInMs: Int!, id: ID!, operation: ID, trace: Boolean! }
union CommandBody =
  AnswerProbes | CreateConfig | CreateNetwork | CreateSecret | CreateService | InitSwarm | JoinSwarm |
  LeaveSwarm | ReadCluster | ReadConfigs | ReadContainers | ReadJoinToken | ReadNetworks | ReadSecrets |
  ReadServices | ReadTasks | ReadUnlockKey | ReadWorkload | RecoverSwarm | RemoveConfig | RemoveNetwork |
  RemoveNode | RemoveSecret | RemoveService | RollBackService | RotateJoinToken | SendProbes | UnlockSwarm |
  UpdateNode | UpdateService | UpdateSwarm

type CreateConfig { labels: [Label!]!, name: String!, value: String! }
type CreateNetwork {
  attachable: Boolean!, encrypted: Boolean!, internal: Boolean!, ipv6: Boolean!, labels: [Label!]!,
  name: String!, subnets: [NetworkSubnet!]!
}
type CreateSecret { labels: [Label!]!, name: String!, value: String! }
type CreateService {
  env: [String!], everyNode: Boolean!, mayPrivileged: Boolean!, parts: ServiceParts!, serviceName: String!
}
type EnrolPayload { host: ID!, name: String! }
type HeadNotice { ask: ID, head: AuditHead }
type InitSwarm {
  advertiseAddr: String!, autolock: Boolean!, dataPathAddr: String, dataPathPort: Int,
  defaultAddrPool: [String!], listenAddr: String!, subnetSize: Int
}
type JoinSwarm {
  advertiseAddr: String, availability: String!, cluster: ID!, dataPathAddr: String, listenAddr: String!,
  remoteAddrs: [String!]!, token: String!
}
type Label { key: String!, value: String! }
type LeaveSwarm { force: Boolean!, nodeId: ID! }
type Mutation {
  acknowledge(command: ID!): Boolean!,
  attach(bootId: String!, engineId: ID, head: AuditHeadInput, signature: String!): AttachPayload!,
  complete(input: CompleteInput!): Boolean!, enrol(input: EnrolInput!): EnrolPayload!,
  notice(input: NoticeInput!): Boolean!, recall(commands: [RecalledInput!]!): Boolean!,
  report(input: ReportInput!): Boolean!, witness(input: WitnessInput!): Boolean!
}
type NetworkSubnet { gateway: String, ipRange: String, subnet: String! }
type Probe { address: String!, greet: Boolean!, port: Int!, protocol: String!, source: String }
type ProbePoint { address: String!, port: Int!, protocol: String! }
type Query { server: ServerIdentity! }
type ReadCluster { fresh: Boolean! }
type ReadConfigs { fresh: Boolean! }
type ReadContainers { fresh: Boolean! }
type ReadJoinToken { role: String! }
type ReadNetworks { fresh: Boolean! }
type ReadSecrets { fresh: Boolean! }
type ReadServices { ofService: String }
type ReadTasks { node: ID! }
type ReadUnlockKey { fresh: Boolean! }
type ReadWorkload { fresh: Boolean! }
type RecoverSwarm { advertiseAddr: String!, dataPathAddr: String, listenAddr: String!, nodeId: ID! }
type RemoveConfig { config: ID! }
type RemoveNetwork { network: ID! }
type RemoveNode { force: Boolean!, node: ID! }
type RemoveSecret { secret: ID! }
type RemoveService { service: ID! }
type RollBackService { mayPrivileged: Boolean!, service: ID! }
type RotateJoinToken { role: String! }
type SendProbes { nonce: String!, probes: [Probe!]!, timeoutMs: Int! }
type ServerIdentity { id: ID!, publicKey: String!, version: String! }
type ServiceFile { fileMode: Int, fileName: String, gid: String, ref: String!, uid: String }
type ServiceLabel { key: String!, value: String! }
type ServiceMount { kind: String!, path: String!, readOnly: Boolean!, source: String }
type ServiceParts {
  args: [String!], capabilitiesAdd: [String!], command: [String!], configs: [ServiceFile!],
  constraints: [String!], containerLabels: [ServiceLabel!], endpointMode: String, image: String,
  labels: [ServiceLabel!], maxReplicasPerNode: Int, mounts: [ServiceMount!], networks: [String!],
  ports: [ServicePort!], preferences: [String!], replicas: Int, resources: ServiceResources,
  restartPolicy: ServiceRestart, rollbackConfig: ServicePolicy, secrets: [ServiceFile!],
  stopGraceSeconds: Float, updateConfig: ServicePolicy, user: String, workingDirectory: String
}
type ServicePolicy {
  delaySeconds: Float, failureAction: String, maxFailureRatio: Float, monitorSeconds: Float, order: String,
  parallelism: Int
}
type ServicePort { protocol: String!, publishMode: String!, publishedPort: Int, targetPort: Int! }
type ServiceResources {
  cpuLimit: Float, cpuReservation: Float, memoryLimitBytes: Float, memoryReservationBytes: Float
}
type ServiceRestart { condition: String, delaySeconds: Float, maxAttempts: Int, windowSeconds: Float }
type Subscription { commands: Command!, heads: HeadNotice! }
type UnlockSwarm { unlockKey: String! }
type UpdateNode {
  availability: String, node: ID!, removeLabels: [String!]!, role: String, setLabels: [Label!]!
}
type UpdateService {
  env: [String!], forceUpdate: Boolean!, mayPrivileged: Boolean!, parts: ServiceParts!, service: ID!
}
type UpdateSwarm {
  autolock: Boolean, certificateExpirySeconds: Int, forceRotate: Int, heartbeatPeriodSeconds: Int,
  keepOldSnapshots: Int, rotateUnlockKey: Boolean!, snapshotInterval: Int, taskHistoryLimit: Int
}
`;
