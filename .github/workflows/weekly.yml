name: Weekly

# Runs the tests and variations that are too long for every change, and looks for new vulnerabilities.
on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # npm reads only the lock file, so nothing is installed.
      - run: npm run audit

  tests:
    strategy:
      fail-fast: false
      matrix:
        command:
          - bash .ci/run --long-real --shard=1/4
          - bash .ci/run --long-real --shard=2/4
          - bash .ci/run --long-real --shard=3/4
          - bash .ci/run --long-real --shard=4/4
          - bash .ci/run --mesh
          - bash .ci/run --faults
          - bash .ci/run --false-alarms
          - bash .ci/run --one-writer
          - SKEP_TEST_REPETITIONS=all bash .ci/run
          - bash .ci/run --unit && npm test -- --postgres
          - bash .ci/run --unit && npm run promises
          - bash .ci/run --unit && npm run test:node -- 26.0.0
          - SKEP_TEST_AGENT_NODE=20.19.0 bash .ci/run --slow
          - npm run manual:build
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # The tests need Debian's Chromium package, and the privileges to run Docker Engines in their own namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 4g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # An upgrade test builds an earlier release from the history.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to another user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: ${{ matrix.command }}

  # Debian lags behind the engine that new users install.
  current-engine:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: node:26-bookworm
      options: --privileged --init --shm-size 4g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0
      - name: Trust the checkout, which belongs to another user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Download Docker's current static release
        shell: bash
        run: |
          releases=https://download.docker.com/linux/static/stable/$(uname -m)
          archive=$(curl -fsS "$releases/" | grep -oE 'docker-[0-9]+\.[0-9]+\.[0-9]+\.tgz' | sort -V | tail -n 1)
          curl -fsS "$releases/$archive" | tar -xz -C /opt
          /opt/docker/dockerd --version
      - run: bash .ci/run test/lab/contract test/e2e/main-job.real.test.ts test/server/swarm/networks/networks.test.ts
        env:
          SKEP_ENGINES: newest
          SKEP_ENGINE_FOLDER: /opt/docker
