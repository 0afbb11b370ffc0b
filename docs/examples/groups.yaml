# Which groups of the provider may do what. The first entry with a group that a person is in counts, and it alone.
- group: platform-admins
  role: ADMIN
  clusters: ["*"] # all clusters, and what belongs to none: hosts without a swarm, API keys
  permissions: [secret:reveal] # in addition to those of the role
- group: ops
  role: OPERATOR
  clusters: ["*"]
- group: shop-team
  role: ADMIN
  clusters: [shop, shop-staging] # names or ids
- group: everybody
  role: VIEWER
  clusters: ["*"]
