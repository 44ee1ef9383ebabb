name: ci

on:
  pull_request:
  push:
    branches: [main]
    tags: ['v*']
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

# A push to a pull request cancels its earlier run. Every other run has a group of its own.
concurrency:
  group: ${{ github.workflow }}-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # All that a pull request runs. It also runs on main, because pull requests can read only that branch's cache and their own.
  without-kubelet:
    runs-on: ubuntu-24.04
    # Tests install Debian's packages, create namespaces and mounts, and wait for orphaned processes to be reaped.
    container: &container
      image: golang:1.27-bookworm
      options: --privileged --init
      volumes: ['/usr/share/miniconda:/usr/share/miniconda']
    # About 40 minutes on two cores.
    timeout-minutes: 90
    env:
      CACHE_NAME: without-kubelet
      KUBECTL_CHAIN_BINARIES: /var/cache/kubectl-chain
    steps:
      - &checkout-with-history
        uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { persist-credentials: false, fetch-depth: 0 }
      - &setup-node
        uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with: { node-version: 26 }
      - &setup-tools
        name: Set up the tools of the tests
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends iproute2 jq less libssl-dev openssh-client
          echo /usr/share/miniconda/condabin >> "$GITHUB_PATH"
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          echo "GO_VERSION=$(go env GOVERSION)" >> "$GITHUB_ENV"
      - &restore-binaries
        id: binaries
        uses: actions/cache/restore@5a3ec84eff668545956fd18022155c47e93e2684 # v4.2.3
        with:
          path: ${{ env.KUBECTL_CHAIN_BINARIES }}
          key: ${{ env.CACHE_NAME }}-${{ env.GO_VERSION }}-${{ hashFiles('tools/control-plane/*.ts', '**/go.sum', '**/*.go') }}
      - run: .ci/run --without-kubelet
      # Also after a failed test, so that the run with its fix compiles nothing.
      - &save-binaries
        if: ${{ !cancelled() && steps.binaries.outcome == 'success' && steps.binaries.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@5a3ec84eff668545956fd18022155c47e93e2684 # v4.2.3
        with:
          path: ${{ env.KUBECTL_CHAIN_BINARIES }}
          key: ${{ steps.binaries.outputs.cache-primary-key }}

  # What CONTRIBUTING.md asks for works without root, and without a prepared machine.
  laptop:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { persist-credentials: false }
      - run: npm test
      - run: npm run check

  # Shards, with their soaks and variants, run only after this job.
  list-shards:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      hosted: ${{ steps.list.outputs.hosted }}
      kubelet: ${{ steps.list.outputs.kubelet }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { persist-credentials: false }
      - id: list
        run: |
          npm run -s test:shard -- --list | jq --raw-output '
            "hosted=\(map(select(.needsKubelet | not).name))",
            "kubelet=\(map(select(.needsKubelet).name))"' >> "$GITHUB_OUTPUT"

  shard:
    needs: list-shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list-shards.outputs.hosted) }}
    runs-on: ubuntu-24.04
    container: *container
    timeout-minutes: 75
    env:
      SHARD: ${{ matrix.shard }}
      CACHE_NAME: ${{ matrix.shard }}
      KUBECTL_CHAIN_BINARIES: /var/cache/kubectl-chain
    steps:
      - *checkout-with-history
      - *setup-node
      - *setup-tools
      - *restore-binaries
      - run: npm run test:shard -- "$SHARD"
      - *save-binaries

  # A kubelet needs root and cgroup v1; hosted runners have v2. The next two jobs run only code that a maintainer has pushed.
  main:
    if: github.event_name != 'pull_request'
    runs-on: [self-hosted, linux, x64]
    timeout-minutes: 90
    steps:
      - *checkout-with-history
      - run: .ci/run
        env:
          KUBECTL_CHAIN_BINARIES: ${{ runner.tool_cache }}/kubectl-chain

  kubelet-shard:
    if: github.event_name != 'pull_request'
    needs: list-shards
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list-shards.outputs.kubelet) }}
    runs-on: [self-hosted, linux, x64]
    timeout-minutes: 75
    steps:
      - *checkout-with-history
      - run: npm run test:shard -- "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
          KUBECTL_CHAIN_BINARIES: ${{ runner.tool_cache }}/kubectl-chain

  # Uses no cache, so nothing that a test wrote gets into a release.
  build:
    if: github.event_name == 'push' && github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    # The images take their C libraries from the build machine, and Debian's archive has both architectures.
    container: golang:1.27-bookworm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with: { node-version: 26, package-manager-cache: false }
      - name: Check that the tag is the version, and that the changelog calls it released
        run: |
          test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
          grep --line-regexp --fixed-strings "## ${GITHUB_REF_NAME#v}" CHANGELOG.md
      - run: npm run release -- --base-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
      - name: Check that no image was skipped
        run: ls dist/release/*-cometbft-image.tar
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: { name: release, path: dist/release, compression-level: 0 }

  # The only job that may write. It runs no code of the repository or its dependencies, and has no signing key.
  publish:
    needs: [without-kubelet, laptop, shard, main, kubelet-shard, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4
        with: { name: release }
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "$GITHUB_REF_NAME" --notes "$NOTES"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NOTES: >-
            Read the [changelog](${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md), and
            [verify the files](${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/docs/install/packages.md#verify-a-release).
            The release is unsigned until a maintainer attaches `SHA256SUMS.sig`.
