// Response schemas for networks and the services that are attached to them.
import * as z from 'zod/mini';

const text = z.nullish(z.string());

/** GET /networks. A network whose addresses are not allocated yet has neither a driver nor a configuration. */
export const networksSchema = z.array(
  z.object({
    Id: z.string(),
    Name: z.string(),
    Driver: z.string(),
    Scope: z.string(),
    Attachable: z.nullish(z.boolean()),
    Ingress: z.nullish(z.boolean()),
    Internal: z.nullish(z.boolean()),
    EnableIPv6: z.nullish(z.boolean()),
    Options: z.nullish(z.record(z.string(), z.string())),
    Labels: z.nullish(z.record(z.string(), z.string())),
    IPAM: z.nullish(
      z.object({
        Driver: text,
        Options: z.nullish(z.record(z.string(), z.string())),
        Config: z.nullish(z.array(z.object({ Subnet: text, Gateway: text, IPRange: text }))),
      }),
    ),
  }),
);

/** GET /networks/{id} of an overlay network that is active on this engine. `Services` needs `verbose`. */
export const overlayPeersSchema = z.object({
  Peers: z.nullish(z.array(z.object({ IP: text }))),
  Services: z.nullish(
    z.record(
      z.string(),
      z.object({
        Tasks: z.nullish(z.array(z.object({ Name: text, Info: z.nullish(z.object({ 'Host IP': text })) }))),
      }),
    ),
  ),
});

const attachmentsSchema = z.nullish(
  z.array(z.object({ Target: z.string(), Aliases: z.nullish(z.array(z.string())) })),
);

/** GET /services, reduced to network attachments and aliases. */
export const attachedServicesSchema = z.array(
  z.object({
    ID: z.string(),
    Spec: z.object({
      Name: z.string(),
      Networks: attachmentsSchema,
      TaskTemplate: z.nullish(z.object({ Networks: attachmentsSchema })),
      EndpointSpec: z.nullish(z.object({ Mode: text })),
    }),
    Endpoint: z.nullish(
      z.object({ VirtualIPs: z.nullish(z.array(z.object({ NetworkID: z.string(), Addr: text }))) }),
    ),
  }),
);

/** POST /networks/create. */
export const createdNetworkSchema = z.object({ Id: z.string() });
