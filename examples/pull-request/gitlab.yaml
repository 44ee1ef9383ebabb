# Put this at the top of .gitlab-ci.yml: only that file gets the inputs of a pipeline.
# Its jobs run only in pipelines of the default branch, which a webhook starts for a merge request.
spec:
  inputs:
    pull-request: { description: Number of the merge request, default: '', regex: '^[0-9]*$' }
    mode: { options: [propose, check, again], default: propose }
---
.kubectl-chain:
  # With bash, git, curl, jq, kubectl and the plugin.
  image: $KUBECTL_CHAIN_IMAGE
  needs: []
  variables:
    # Your release:
    RENDER: kubectl kustomize deploy
    PROPOSE_FLAGS: --namespace shop
    APPLIER: system:serviceaccount:ci:deployer
    APPLY: kubectl apply --namespace shop --filename release/current.yaml
    SHOW_DIFF: 'yes'
    # Your cloud's login by OIDC, in place of the secret CHAIN_KUBECONFIG. README.md has it for EKS, AKS and GKE.
    CLUSTER_LOGIN: { value: '', expand: false }
    OIDC_AUDIENCE: sts.amazonaws.com

    PULL_REQUEST: $[[ inputs.pull-request ]]
    CHAIN_MODE: $[[ inputs.mode ]]
    FORGE: gitlab
    FORGE_API: $CI_API_V4_URL/projects/$CI_PROJECT_ID
    BASE_BRANCH: $CI_DEFAULT_BRANCH
    BRANCH_URL: $CI_PROJECT_URL/-/tree/$CI_DEFAULT_BRANCH
    REFRESH_HINT: After you vote, run a pipeline for the default branch with the input `pull-request`.
    GIT_DEPTH: '0'
  rules:
    - if: $CI_COMMIT_BRANCH != $CI_DEFAULT_BRANCH
      when: never
    - if: $CI_PIPELINE_SOURCE == "push" || $PULL_REQUEST

# Protect the secrets, and limit them to this environment. Otherwise the job that renders would get them.
.kubectl-chain-secrets:
  extends: .kubectl-chain
  environment: { name: kubectl-chain, action: access }
  id_tokens:
    OIDC_TOKEN: { aud: $OIDC_AUDIENCE }

# One job for all merge requests. It starts a pipeline only for those whose votes have changed.
chain-schedule:
  extends: .kubectl-chain-secrets
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE == "schedule"
  script:
    - numbers=$(ci/pull-request.sh list)
    - |
      for number in $numbers; do
        jq --null-input --arg number "$number" '{ref: env.BASE_BRANCH, inputs: {"pull-request": $number, mode: "check"}}' |
          curl --silent --show-error --fail --output /dev/null --header "Authorization:Bearer $FORGE_TOKEN" \
            --header Content-Type:application/json --data @- "$FORGE_API/pipeline"
      done

chain-resolve:
  extends: .kubectl-chain-secrets
  script:
    - |
      if [ "$CI_PIPELINE_SOURCE" = push ]; then
        echo "COMMIT=$CI_COMMIT_SHA" > resolved.env
      else
        # Only a maintainer can start a pipeline of the default branch without the webhook.
        [ "$CI_PIPELINE_SOURCE" = trigger ] || export ALLOW_FORK=true
        ci/pull-request.sh resolve > resolved.env
      fi
  artifacts:
    reports: { dotenv: resolved.env }

# The only job with files of the merge request. If it fails, the next job says so.
chain-render:
  extends: .kubectl-chain
  needs: [chain-resolve]
  allow_failure: true
  script:
    - if [ -n "${COMMIT:-}" ]; then ci/pull-request.sh render; fi
  artifacts: { paths: [release], expire_in: 7 days }

chain:
  extends: .kubectl-chain-secrets
  # Unpacked here, the artifacts of the rendering could replace the script. So it fetches only two files.
  needs: [chain-resolve, { job: chain-render, artifacts: false }]
  resource_group: kubectl-chain
  script:
    - get() { curl --silent --fail --location --header "Authorization:Bearer $FORGE_TOKEN" "$FORGE_API/$1" "${@:2}"; }
    - job=$(get "pipelines/$CI_PIPELINE_ID/jobs?per_page=100" | jq '.[] | select(.name == "chain-render").id')
    - for name in previous current; do get "jobs/$job/artifacts/release/$name.yaml" --create-dirs --output "release/$name.yaml" || true; done
    - if [ "$CI_PIPELINE_SOURCE" = push ]; then ci/pull-request.sh deploy; else ci/pull-request.sh refresh; fi
