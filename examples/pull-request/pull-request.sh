#!/usr/bin/env bash
# Makes the vote of kubectl-chain the check of a pull request, on GitHub, GitLab or Gitea.
# The workflows run this file from the base branch, never from a pull request. README.md lists its variables.
set -euo pipefail
shopt -s inherit_errexit

: "${BASE_BRANCH:=main}" "${RELEASE_DIR:=release}" "${VALID_FOR:=7d}" "${CHAIN_MODE:=propose}"
readonly MARKER='<!-- kubectl-chain -->'

case "${FORGE:-}" in
  github | gitea)
    pulls=pulls comments=issues/${PULL_REQUEST:-}/comments open=open
    fields='{number, open: (.state == "open"), merged, base: .base.ref, head: .head.sha, url: .html_url, title,
      fork: (.head.repo.id != .base.repo.id)}'
    ;;
  gitlab)
    pulls=merge_requests comments=merge_requests/${PULL_REQUEST:-}/notes open=opened
    fields='{number: .iid, open: (.state == "opened"), merged: (.state == "merged" or .state == "locked"),
      base: .target_branch, head: .sha, url: .web_url, title, fork: (.source_project_id != .target_project_id),
      pipeline: .head_pipeline.id}'
    ;;
  *) echo 'error: set FORGE to github, gitlab or gitea' >&2 && exit 1 ;;
esac
[[ ${PULL_REQUEST:-1} =~ ^[0-9]+$ ]] || { echo 'error: PULL_REQUEST must be a number' >&2 && exit 1; }
[[ $CHAIN_MODE =~ ^(propose|check|again)$ ]] || { echo 'error: CHAIN_MODE must be propose, check or again' >&2 && exit 1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# api METHOD PATH [CURL OPTIONS]: the token is in no command line.
api() {
  curl --silent --show-error --fail --max-time 60 --request "$1" --header 'Content-Type: application/json' \
    --header @<(echo "Authorization: Bearer $FORGE_TOKEN") "${@:3}" "$FORGE_API/$2"
}

# Prints the items of a list. Gitea has pages of 50 at most, and returns all comments at once.
items() {
  local page
  for page in {1..40}; do
    api GET "$1&per_page=50&limit=50&page=$page" >"$work/page"
    jq --compact-output '.[]' "$work/page"
    [ "$(jq length "$work/page")" = 50 ] || break
  done
}

# An event only says that something happened. What is true now comes from the forge.
read_pull_request() { api GET "$pulls/$PULL_REQUEST" | jq "$fields" >"$work/pull"; }
pull() { jq --raw-output "$1" "$work/pull"; }
is_open() { [ "$(pull .open)" = true ] && [ "$(pull .base)" = "$BASE_BRANCH" ]; }

# set_status success|pending|failure TEXT
set_status() {
  local state=$1 pipeline
  # GitLab refuses a second "pending", and requires only the statuses of the merge request's own pipeline.
  [ "$FORGE" != gitlab ] || [ "$state" = success ] || state=failed
  pipeline=$(pull .pipeline)
  jq --null-input --arg state "$state" --arg text "$2" --argjson pipeline "$pipeline" \
    '{context: "kubectl-chain", state: $state, description: ($text | gsub("[^ -~]"; "?") | .[:140])}
      + if $pipeline then {pipeline_id: $pipeline} else {} end' |
    api POST "statuses/$COMMIT" --data @- --output /dev/null
}

# Anybody can copy the marker, so the author counts too.
own_comment() {
  items "$comments?sort=asc" | jq --slurp --arg marker "$MARKER" --arg login "$FORGE_LOGIN" \
    'map(select((.user.login // .author.username) == $login and (.body | startswith($marker))))[0].id // empty'
}

# set_comment TEXT [PROPOSAL]: TEXT must have no words of other people.
set_comment() {
  local id method=POST path=$comments flags=()
  printf '%s\n%s\n\n' "$MARKER" "$1" >"$work/comment"
  [ "${SHOW_DIFF:-yes}" = yes ] || flags=(--no-diff)
  [ -z "${2:-}" ] || kubectl chain show "proposal/$2" --output markdown "${flags[@]}" >>"$work/comment"
  id=$(own_comment)
  if [ -n "$id" ] && [ "$FORGE" = gitlab ]; then
    method=PUT path=$comments/$id
  elif [ -n "$id" ]; then
    method=PATCH path=issues/comments/$id
  fi
  jq --raw-input --slurp '{body: .}' "$work/comment" | api "$method" "$path" --data @- --output /dev/null
}

# Turns the secrets of the job into files, which end with it.
log_in() {
  export KUBECONFIG=$work/kubeconfig KUBECTL_CHAIN_HOME=$work/home
  export KUBECTL_CHAIN_KEY=$work/key.pem KUBECTL_CHAIN_PASSPHRASE_FILE=$work/passphrase
  (
    umask 077
    echo "$CHAIN_KUBECONFIG" >"$KUBECONFIG"
    echo "$CHAIN_KEY" >"$KUBECTL_CHAIN_KEY"
    echo "$CHAIN_PASSPHRASE" >"$KUBECTL_CHAIN_PASSPHRASE_FILE"
  )
  kubectl chain trust add production --genesis - <<<"$CHAIN_INVITATION" >/dev/null
}

# chain SOURCE [FLAGS]: prints only errors to the job's log, which may be public.
chain() {
  local flags code=0
  read -ra flags <<<"${PROPOSE_FLAGS:-}"
  kubectl chain propose change --filename "$RELEASE_DIR/current.yaml" "${flags[@]}" --applier "${APPLIER:?}" \
    --not-after "$VALID_FOR" --commit "$COMMIT" --source "$@" 2>"$work/log" || code=$?
  ((code == 0 || (code >= 5 && code <= 8))) || { sed -n '/^error/,$p' "$work/log" >&2 && return "$code"; }
}

verdict() { jq --raw-output "$1" "$work/verdict"; }

# decide SOURCE REASON: checks the rendering, and proposes it if no proposal stands for it.
decide() {
  chain "$1" --check --output json >"$work/verdict"
  case "$CHAIN_MODE:$(verdict .reason)" in
    check:* | *:approved | *:waiting | *:other-proposal | propose:rejected) ;;
    *)
      chain "$1" --yes --reason "$2"
      chain "$1" --check --output json >"$work/verdict"
      ;;
  esac
  verdict .message
}

# Prints the open pull requests that a schedule refreshes.
list() {
  items "$pulls?state=$open" | jq --arg base "$BASE_BRANCH" "$fields"' | select(.base == $base and (.fork | not)).number'
}

# Prints the commit to render; nothing if there is none. A fork's pull request waits until a maintainer asks.
resolve() {
  read_pull_request
  if is_open && { [ "$(pull .fork)" = false ] || [ "${ALLOW_FORK:-}" = true ]; }; then echo "COMMIT=$(pull .head)"; fi
}

# Renders what the base branch would be after the merge. Only this command runs files of a pull request: give it no secret.
render() {
  [ -z "${CHAIN_KEY:-}${FORGE_TOKEN:-}" ] || { echo 'error: the job that renders must have no secrets' >&2 && exit 1; }
  git fetch --quiet origin "$COMMIT"
  check_out "$BASE_BRANCH" current
  git -C "$work/current" -c user.name=ci -c user.email=ci@invalid merge --quiet --no-edit "$COMMIT"
  check_out "${DEPLOYED_BRANCH:-$BASE_BRANCH}" previous
  mkdir -p "$RELEASE_DIR"
  # A first release has no previous one.
  render_in previous || : >"$work/previous.yaml"
  render_in current
  mv "$work/previous.yaml" "$work/current.yaml" "$RELEASE_DIR"
}

render_in() { (cd "$work/$1" && env -i PATH="$PATH" HOME="$work" bash -eo pipefail -c "$RENDER") >"$work/$1.yaml"; }

check_out() {
  git fetch --quiet origin "refs/heads/$1"
  git worktree add --quiet --detach "$work/$2" FETCH_HEAD
}

# Brings the proposal, the status and the comment in line with the pull request.
refresh() {
  read_pull_request
  if ! is_open; then
    # The deployment needs the approval of a merged one.
    [ "$(pull .merged)" = true ] || withdraw
    return
  fi
  [ "$(pull .head)" = "${COMMIT:-}" ] || { echo 'nothing was rendered for the present head' && return; }
  trap 'set_status failure "the votes could not be checked: see the log of the job" || true; rm -rf "$work"' EXIT
  [ -f "$RELEASE_DIR/current.yaml" ] || { echo 'error: the commit could not be merged or rendered' >&2 && exit 1; }
  log_in
  decide "$(pull .url)" "$(pull '.title[:200]')"
  local state=failure others
  case "$(verdict .reason)" in approved) state=success ;; waiting) state=pending ;; esac
  others=$(verdict '.proposals - [.proposal] | map(" It also needs proposal/\(.).") | add // ""')
  set_comment "Commit $COMMIT: **$(verdict .reason)**.$others ${REFRESH_HINT:-}" "$(verdict '.proposal // empty')"
  set_status "$state" "$(verdict .message)"
  trap 'rm -rf "$work"' EXIT
}

withdraw() {
  local withdrawn
  log_in
  withdrawn=$(kubectl chain withdraw --source "$(pull .url)" --yes --output name)
  [ -n "$withdrawn" ] || return 0
  COMMIT=$(pull .head) set_status failure "withdrawn: $withdrawn"
  set_comment "Withdrawn: $withdrawn."
}

# After a merge: applies the base branch if exactly its result is approved. Otherwise it proposes that, and fails.
deploy() {
  local tip rival branch=branches/$BASE_BRANCH
  [ "$FORGE" != gitlab ] || branch=repository/$branch
  tip=$(api GET "$branch" | jq --raw-output '.commit.sha // .commit.id')
  [ "$tip" = "$COMMIT" ] || { echo 'a later merge deploys this one too' && return; }
  log_in
  decide "$BRANCH_URL" "Deploy $BASE_BRANCH"
  [ "$(verdict .reason)" = approved ] || { echo 'error: nothing was applied; run this job again after the votes' >&2 && exit 1; }
  # The gate could not tell for which pull request a shared hook runs. This release overtakes the others anyway.
  for rival in $(verdict '.rivals[]'); do kubectl chain withdraw "$rival" --yes; done
  bash -eo pipefail -c "$APPLY"
}

case "${1:-}" in
  list | resolve | render | refresh | deploy) "$1" ;;
  *) echo "usage: $0 list|resolve|render|refresh|deploy" >&2 && exit 1 ;;
esac
