# Save as .github/workflows/kubectl-chain.yaml. Each event except merge_group runs the workflow of the default branch.
name: kubectl-chain

on:
  # A public repository must allow this event in its Actions policy. Without it, the comment `/chain` starts each run.
  pull_request_target:
    types: [opened, synchronize, reopened, edited, closed]
  issue_comment:
    types: [created]
  workflow_dispatch:
    inputs:
      pull-request: { description: Number of the pull request }
      mode: { type: choice, options: [propose, check, again], default: propose }
      queued-commit: { description: 'Commit of a merge group, in place of a pull request' }
  merge_group:
    types: [checks_requested]
    branches: [main]
  schedule:
    - cron: '*/30 * * * *'
  push:
    branches: [main]

env:
  # Your release:
  RENDER: kubectl kustomize deploy
  PROPOSE_FLAGS: --namespace shop
  APPLIER: system:serviceaccount:ci:deployer
  APPLY: kubectl apply --namespace shop --filename release/current.yaml
  SHOW_DIFF: ${{ github.event.repository.private && 'yes' || 'no' }}
  # Your cloud's login by OIDC, in place of the secret CHAIN_KUBECONFIG. README.md has it for EKS, AKS and GKE.
  CLUSTER_LOGIN: ''
  OIDC_AUDIENCE: sts.amazonaws.com

  FORGE: github
  FORGE_API: ${{ github.api_url }}/repos/${{ github.repository }}
  FORGE_LOGIN: github-actions[bot]
  BRANCH_URL: ${{ github.server_url }}/${{ github.repository }}/tree/main
  PULL_REQUEST: ${{ github.event.number || github.event.issue.number || inputs.pull-request }}
  CHAIN_MODE: ${{ inputs.mode || (github.event.comment.body == '/chain again' && 'again') || 'propose' }}
  REFRESH_HINT: After you vote, comment `/chain`.

permissions:
  contents: read

jobs:
  # One job for all pull requests. It starts a run only for those whose votes have changed.
  # It needs no key if it reaches the node by port-forward. For nodes on hosts, add CHAIN_KEY and CHAIN_PASSPHRASE as in the job below.
  schedule:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: kubectl-chain
    permissions: { contents: read, pull-requests: read, actions: write, id-token: write }
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { ref: main, persist-credentials: false }
      - env:
          PACKAGE: ${{ vars.KUBECTL_CHAIN_PACKAGE }}
        run: npm install --global "$PACKAGE"
      - env:
          FORGE_TOKEN: ${{ github.token }}
          GH_TOKEN: ${{ github.token }}
          CHAIN_INVITATION: ${{ secrets.CHAIN_INVITATION }}
          CHAIN_KUBECONFIG: ${{ secrets.CHAIN_KUBECONFIG }}
        run: |
          numbers=$(ci/pull-request.sh list)
          for number in $numbers; do gh workflow run kubectl-chain.yaml -f pull-request="$number" -f mode=check; done

  # This job runs on the queue's branch, where a pull request may have changed this file. So it has no secret, and only starts a run on main.
  queue:
    if: github.event_name == 'merge_group'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: { actions: write }
    steps:
      - env:
          GH_TOKEN: ${{ github.token }}
          COMMIT: ${{ github.event.merge_group.head_sha }}
        run: gh workflow run kubectl-chain.yaml --repo "$GITHUB_REPOSITORY" --ref main -f queued-commit="$COMMIT"

  resolve:
    if: >-
      github.event_name != 'schedule' && github.event_name != 'merge_group' &&
      (github.event.action != 'edited' || github.event.changes.base) &&
      (github.event_name != 'issue_comment' || (github.event.issue.pull_request && startsWith(github.event.comment.body, '/chain')))
    runs-on: ubuntu-24.04
    permissions: { contents: read, pull-requests: read }
    outputs:
      commit: ${{ github.event_name == 'push' && github.sha || inputs.queued-commit || steps.resolve.outputs.COMMIT }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { ref: main, persist-credentials: false }
      - id: resolve
        if: github.event_name != 'push' && !inputs.queued-commit
        env:
          FORGE_TOKEN: ${{ github.token }}
          COMMENTER: ${{ github.event.comment.user.login }}
          ALLOW_FORK: ${{ github.event_name != 'pull_request_target' }}
        run: ci/pull-request.sh resolve >> "$GITHUB_OUTPUT"

  # The only job with files of the pull request. It has no secret, and a token that can only read.
  render:
    needs: resolve
    if: needs.resolve.outputs.commit != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { ref: main, fetch-depth: 0 }
      - env:
          COMMIT: ${{ needs.resolve.outputs.commit }}
        run: ci/pull-request.sh render
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: { name: release, path: release, retention-days: 7 }

  # It also runs if nothing was rendered: to withdraw, or to set a red status.
  chain:
    needs: [resolve, render]
    if: ${{ !cancelled() && needs.resolve.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    # Keep the secrets in this environment, and limit it to the branch main.
    environment: kubectl-chain
    concurrency: kubectl-chain-${{ github.event.number || github.event.issue.number || inputs.queued-commit || inputs.pull-request || 'main' }}
    permissions: { contents: read, pull-requests: write, statuses: write, id-token: write }
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: { ref: main, persist-credentials: false }
      - if: needs.render.result == 'success'
        uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4
        with: { name: release, path: release }
      - env:
          PACKAGE: ${{ vars.KUBECTL_CHAIN_PACKAGE }}
        run: npm install --global "$PACKAGE"
      - env:
          COMMAND: ${{ github.event_name == 'push' && 'deploy' || inputs.queued-commit && 'queue' || 'refresh' }}
          COMMIT: ${{ needs.resolve.outputs.commit }}
          FORGE_TOKEN: ${{ github.token }}
          CHAIN_KEY: ${{ secrets.CHAIN_KEY }}
          CHAIN_PASSPHRASE: ${{ secrets.CHAIN_PASSPHRASE }}
          CHAIN_INVITATION: ${{ secrets.CHAIN_INVITATION }}
          CHAIN_KUBECONFIG: ${{ secrets.CHAIN_KUBECONFIG }}
        run: ci/pull-request.sh "$COMMAND"
