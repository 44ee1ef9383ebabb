#!/usr/bin/env bash
# Makes the vote of kubectl-chain the check of a pull request, on GitHub, GitLab or Gitea.
# The workflows run this file from the base branch, never from a pull request. README.md lists its variables.
set -euo pipefail
shopt -s inherit_errexit

: "${BASE_BRANCH:=main}" "${RELEASE_DIR:=release}" "${VALID_FOR:=7d}" "${CHAIN_MODE:=propose}"
readonly MARKER='<!-- kubectl-chain -->'

case "${FORGE:-}" in
  github | gitea)
    pulls=pulls open=open
    fields='{number, open: (.state == "open"), merged, base: .base.ref, head: .head.sha, url: .html_url, title,
      fork: (.head.repo.id != .base.repo.id)}'
    ;;
  gitlab)
    pulls=merge_requests open=opened
    fields='{number: .iid, open: (.state == "opened"), merged: (.state == "merged" or .state == "locked"),
      base: .target_branch, head: .sha, url: .web_url, title, fork: (.source_project_id != .target_project_id),
      pipeline: (if .head_pipeline.project_id == .target_project_id then .head_pipeline else null end)}'
    ;;
  *) echo 'error: set FORGE to github, gitlab or gitea' >&2 && exit 1 ;;
esac
[[ ${PULL_REQUEST:-1} =~ ^[0-9]+$ ]] || { echo 'error: PULL_REQUEST must be a number' >&2 && exit 1; }
[[ ${COMMIT:-} =~ ^[0-9a-f]*$ ]] || { echo 'error: COMMIT must be the hash of a commit' >&2 && exit 1; }
[[ $CHAIN_MODE =~ ^(propose|check|again)$ ]] || { echo 'error: CHAIN_MODE must be propose, check or again' >&2 && exit 1; }

# What a refresh saw of the votes. A schedule repeats it after `unknown`, and not after `none`.
votes=unknown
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

# Prints where a status goes. GitLab requires only the statuses of the merge request's own pipeline, and takes one only for that pipeline's commit.
status_target() {
  local sha
  sha=$(pull '.pipeline.sha // empty')
  # The commit of a merged-results pipeline has the head as a parent.
  if [ "$sha" = "$COMMIT" ] || { [ -n "$sha" ] && api GET "repository/commits/$sha" | jq --exit-status 'any(.parent_ids[]; . == env.COMMIT)' >/dev/null; }; then
    pull '.pipeline | {sha, pipeline_id: .id}'
  elif [ "$FORGE" = gitlab ] && [ "$(pull .fork)" = true ]; then
    pull '{sha: env.COMMIT, ref: "refs/merge-requests/\(.number)/head"}'
  else
    pull '{sha: env.COMMIT}'
  fi
}

# has_status SHA STATUS: whether that is the newest status of the commit.
has_status() {
  local path="commits/$1/status?per_page=100&limit=50"
  [ "$FORGE" != gitlab ] || path="repository/commits/$1/statuses?name=kubectl-chain&per_page=100"
  api GET "$path" | jq --exit-status --null-input --argjson new "$2" '
    [inputs | (arrays // .statuses // [])[] | select((.context // .name) == $new.context and ($new.pipeline_id // .pipeline_id) == .pipeline_id)]
    | max_by(.id) | (.state // .status) == $new.state and .description == $new.description' >/dev/null
}

# set_status success|pending|failure TEXT: only if it has changed, because GitHub takes 1,000 for each commit.
set_status() {
  local state=$1 target sha status
  # GitLab refuses a second "pending".
  [ "$FORGE" != gitlab ] || [ "$state" = success ] || state=failed
  target=$(status_target)
  sha=$(jq --raw-output .sha <<<"$target")
  status=$(jq --arg state "$state" --arg text "$2" \
    'del(.sha) + {context: "kubectl-chain", state: $state, description: ($text | gsub("[^ -~]"; "?") | .[:140] | sub(" +$"; ""))}' <<<"$target")
  has_status "$sha" "$status" || api POST "statuses/$sha" --data @- --output /dev/null <<<"$status"
}

comments() { if [ "$FORGE" = gitlab ]; then echo "merge_requests/$PULL_REQUEST/notes"; else echo "issues/$PULL_REQUEST/comments"; fi; }

# Anybody can copy the marker, so the author counts too.
own_comment() {
  items "$(comments)?sort=asc" | jq --slurp --arg marker "$MARKER" --arg login "$FORGE_LOGIN" \
    'map(select((.user.login // .author.username) == $login and (.body | startswith($marker))))[0] // {body: ""}'
}

# The second line of the comment. It tells a schedule what the last refresh saw.
stamp() { echo "<!-- $(pull '"\(.head) \(.pipeline.id // 0)"') $votes -->"; }

# set_comment TEXT [PROPOSAL]: TEXT must have no words of other people.
set_comment() {
  local old id method=POST path flags=()
  printf '%s\n%s\n%s\n\n' "$MARKER" "$(stamp)" "$1" >"$work/comment"
  [ "${SHOW_DIFF:-yes}" = yes ] || flags=(--no-diff)
  [ -z "${2:-}" ] || kubectl chain show "proposal/$2" --output markdown "${flags[@]}" >>"$work/comment"
  old=$(own_comment) || return
  [ "$(jq --raw-output .body <<<"$old")" != "$(<"$work/comment")" ] || return 0
  id=$(jq '.id // empty' <<<"$old") path=$(comments)
  if [ -n "$id" ] && [ "$FORGE" = gitlab ]; then
    method=PUT path=$path/$id
  elif [ -n "$id" ]; then
    method=PATCH path=issues/comments/$id
  fi
  jq --raw-input --slurp '{body: .}' "$work/comment" | api "$method" "$path" --data @- --output /dev/null
}

# GitLab puts the job's token into a variable, and GitHub gives it on request.
oidc_token() {
  [ -z "${OIDC_TOKEN:-}" ] || { printf %s "$OIDC_TOKEN" && return; }
  curl --silent --show-error --fail --max-time 60 --get --data-urlencode "audience=$OIDC_AUDIENCE" \
    --header @<(echo "Authorization: Bearer ${ACTIONS_ID_TOKEN_REQUEST_TOKEN:-}") \
    "${ACTIONS_ID_TOKEN_REQUEST_URL:?the job needs id-token: write on GitHub, or id_tokens on GitLab}" | jq --join-output .value
}

# Turns the secrets of the job into files, which end with it.
log_in() {
  [ -n "${CLUSTER_LOGIN:-}${CHAIN_KUBECONFIG:-}" ] || { echo 'error: set CLUSTER_LOGIN or CHAIN_KUBECONFIG' >&2 && exit 1; }
  export KUBECONFIG=$work/kubeconfig KUBECTL_CHAIN_HOME=$work/home OIDC_TOKEN_FILE=$work/oidc-token
  [ -z "${CHAIN_KEY:-}" ] || export KUBECTL_CHAIN_KEY=$work/key.pem
  export KUBECTL_CHAIN_PASSPHRASE_FILE=$work/passphrase
  (
    umask 077
    [ -z "${CHAIN_KUBECONFIG:-}" ] || echo "$CHAIN_KUBECONFIG" >"$KUBECONFIG"
    [ -z "${CLUSTER_LOGIN:-}" ] || [ -z "${OIDC_AUDIENCE:-}" ] || oidc_token >"$OIDC_TOKEN_FILE"
    echo "${CHAIN_KEY:-}" >"$work/key.pem"
    echo "${CHAIN_PASSPHRASE:-}" >"$KUBECTL_CHAIN_PASSPHRASE_FILE"
  )
  # In this shell, so that kubectl's credential plugin gets what it exports.
  eval "${CLUSTER_LOGIN:-}" >&2
  kubectl chain trust add production --genesis - <<<"$CHAIN_INVITATION" >/dev/null
}

# votes_on 7,8: these numbers, and a checksum that changes with each vote on the proposals, and when one ends or is overtaken.
votes_on() {
  local id
  for id in ${1//,/ }; do
    kubectl chain proposals "$id" --output json | jq '{state, execution, endCode, votes, laterVotes, stop}'
  done >"$work/votes"
  echo "$1:$(git hash-object --stdin <"$work/votes")"
}

# chain SOURCE [FLAGS]: prints only errors to the job's log, which may be public.
chain() {
  local flags code=0
  read -ra flags <<<"${PROPOSE_FLAGS:-}"
  kubectl chain propose change --filename "$RELEASE_DIR/current.yaml" "${flags[@]}" --applier "${APPLIER:?}" \
    --not-after "$VALID_FOR" --commit "$COMMIT" --source "$@" 2>"$work/log" || code=$?
  # A release that is refused stays so until the next push.
  ((code != 1)) || votes=none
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

# Prints the open pull requests that a schedule refreshes: those whose head or votes have changed since their last refresh.
list() {
  local numbers seen
  numbers=$(items "$pulls?state=$open" | jq --arg base "$BASE_BRANCH" "$fields"' | select(.base == $base and (.fork | not)).number')
  [ -n "$numbers" ] || return 0
  [ -n "${CHAIN_INVITATION:-}" ] || { echo 'warning: without CHAIN_INVITATION, idle pull requests are listed too' >&2 && echo "$numbers" && return; }
  log_in
  for PULL_REQUEST in $numbers; do
    read_pull_request
    seen=$(own_comment | jq --raw-output '.body | split("\n")[1]') votes=none
    [[ ! $seen =~ \ ([0-9,]*): ]] || votes=$(votes_on "${BASH_REMATCH[1]}")
    [ "$seen" = "$(stamp)" ] || echo "$PULL_REQUEST"
  done
}

# Prints the commit to render; nothing if there is none. A fork's pull request waits until a maintainer asks.
resolve() {
  # The author_association of an event can hide a private membership, and says nothing about rights.
  if [ -n "${COMMENTER:-}" ] && [[ ! $(api GET "collaborators/$COMMENTER/permission" --globoff | jq --raw-output .permission) =~ ^(owner|admin|write)$ ]]; then
    echo 'error: only somebody who may write to the repository can start a refresh' >&2 && exit 1
  fi
  read_pull_request
  if is_open && { [ "$(pull .fork)" = false ] || [ "${ALLOW_FORK:-}" = true ]; }; then echo "COMMIT=$(pull .head)"; fi
}

# Renders what the base branch would be after the merge. Only this command runs files of a pull request: give it no secret.
render() {
  [ -z "${CHAIN_KEY:-}${FORGE_TOKEN:-}${OIDC_TOKEN:-}${ACTIONS_ID_TOKEN_REQUEST_TOKEN:-}" ] || { echo 'error: the job that renders must have no secrets' >&2 && exit 1; }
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
  trap 'report_failure; rm -rf "$work"' EXIT
  [ -f "$RELEASE_DIR/current.yaml" ] || { votes=none && echo 'error: the commit could not be merged or rendered' >&2 && exit 1; }
  log_in
  decide "$(pull .url)" "$(pull '.title[:200]')"
  local state=failure others
  case "$(verdict .reason)" in approved) state=success ;; waiting) state=pending ;; esac
  votes=$(votes_on "$(verdict '[.proposals[], .proposal | numbers] | unique | join(",")')")
  # The deciding vote may have arrived since the check.
  [ "$state" != pending ] || jq --slurp --exit-status 'any(.state == "OPEN")' "$work/votes" >/dev/null || votes=unknown
  others=$(verdict '.proposals - [.proposal] | map(" It also needs proposal/\(.).") | add // ""')
  set_comment "Commit $COMMIT: **$(verdict .reason)**.$others ${REFRESH_HINT:-}" "$(verdict '.proposal // empty')"
  set_status "$state" "$(verdict .message)"
  trap 'rm -rf "$work"' EXIT
}

report_failure() {
  set_status failure 'the votes could not be checked: see the log of the job' || true
  set_comment "Commit $COMMIT: **not checked**. See the log of the job. ${REFRESH_HINT:-}" || true
}

withdraw() {
  local withdrawn
  log_in
  withdrawn=$(kubectl chain withdraw --source "$(pull .url)" --yes --output name)
  [ -n "$withdrawn" ] || return 0
  COMMIT=$(pull .head) set_status failure "withdrawn: $withdrawn"
  set_comment "Withdrawn: $withdrawn."
}

# Tells GitHub's merge queue whether the result of a merge group, with all pull requests ahead in it, is approved. It proposes nothing, and no
# status stays pending: a group that needs votes leaves the queue, so that it does not hold up the others.
queue() {
  # The status belongs to the commit, and to no pull request.
  echo '{}' >"$work/pull"
  trap 'set_status failure "the votes could not be checked: see the log of the job"; rm -rf "$work"' EXIT
  [ -f "$RELEASE_DIR/current.yaml" ] || { echo 'error: the commit could not be merged or rendered' >&2 && exit 1; }
  log_in
  # A source without proposals of its own, so that those of the pull requests decide.
  CHAIN_MODE=check decide "$BRANCH_URL#queue" ''
  if [ "$(verdict .reason)" = approved ]; then
    set_status success "$(verdict .message)"
  else
    set_status failure "$(verdict .message). Refresh the pull request once those ahead of it are deployed"
  fi
  trap 'rm -rf "$work"' EXIT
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
  list | resolve | render | refresh | queue | deploy) "$1" ;;
  *) echo "usage: $0 list|resolve|render|refresh|queue|deploy" >&2 && exit 1 ;;
esac
