version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # A hijacked release is usually withdrawn within days. Security updates do not wait.
    cooldown:
      default-days: 7
    versioning-strategy: increase
    groups:
      # These packages only work together in matching versions.
      prisma:
        patterns: [prisma, '@prisma/*']
      opentelemetry:
        patterns: ['@opentelemetry/*']
      shipped:
        dependency-type: production
        update-types: [minor, patch]
      development:
        dependency-type: development
        update-types: [minor, patch]
    ignore:
      # The types follow the oldest supported Node.
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: npm
    directory: /packages/manual
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    versioning-strategy: increase

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ['*']
