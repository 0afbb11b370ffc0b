name: Release

# Builds the npm packages and the images of a tag, and attaches them to the run. It publishes nothing.
on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Check that the tag names the version in package.json
        run: |
          version=$(node --print "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has the version $version."
            exit 1
          fi
      - run: npm run pack
      - name: Write the checksums
        working-directory: dist/npm
        run: sha256sum -- *.tgz > SHA256SUMS
      # The images are built from these files too, so that they contain the same programs as the packages.
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: |
            dist/npm
            dist/sbom
            dist/agent.cjs
            dist/licenses/agent.cjs.md
          if-no-files-found: error

  images:
    needs: packages
    strategy:
      matrix:
        arch: [amd64, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      ARCH: ${{ matrix.arch }}
      DOCKER_DEFAULT_PLATFORM: linux/${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: dist
      - uses: docker/setup-qemu-action@v4
        if: matrix.arch == 'arm64'
        env:
          # The action runs an image of its own, which must match the runner.
          DOCKER_DEFAULT_PLATFORM: linux/amd64
        with:
          platforms: arm64
      - name: Build the images
        run: |
          for target in server agent; do
            docker build --file packages/docker/Dockerfile --target "$target" \
              --label "org.opencontainers.image.version=${GITHUB_REF_NAME#v}" \
              --label "org.opencontainers.image.revision=$GITHUB_SHA" \
              --tag "skep-$target:${GITHUB_REF_NAME#v}" .
          done
      # Starting the server loads the SQLite binary of this architecture.
      - name: Check that both programs start
        run: |
          docker run --rm "skep-agent:${GITHUB_REF_NAME#v}" --version
          docker run --detach --name skep "skep-server:${GITHUB_REF_NAME#v}"
          if ! timeout 300 sh -c 'until docker exec skep node /opt/skep/healthy.cjs; do sleep 2; done'; then
            docker logs skep
            exit 1
          fi
      - name: Save the images
        shell: bash
        run: |
          mkdir images
          cd images
          for target in server agent; do
            docker save "skep-$target:${GITHUB_REF_NAME#v}" | gzip > "skep-$target-${GITHUB_REF_NAME#v}-$ARCH.tar.gz"
          done
          sha256sum -- *.tar.gz > SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: images-${{ matrix.arch }}
          path: images
          compression-level: 0
          if-no-files-found: error
