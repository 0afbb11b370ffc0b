name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        # Without arguments, the script runs only the long tests that concern the change and fit into its time.
        arguments: ['', --long --shard=1/4, --long --shard=2/4, --long --shard=3/4, --long --shard=4/4]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - run: bash .ci/run ${{ matrix.arguments }}
        env:
          SKEP_TEST_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}

  macos:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Install, build and pack
        run: npm run pack
      # With CI=true, the lack of real engines and of a browser would be a failure.
      - name: Run the demo
        run: CI=false npm test -- test/e2e/demo-without-linux.slow.test.ts
      - name: Run the tests
        run: CI=false npm test
