#!/usr/bin/env bash
# mkv recover on Kubernetes: for a cluster that permanently lost the majority of a shard or of Prophet.
#
#   deploy/recover.sh NAME [-n NAMESPACE] [--lost POD,...] [--accept-empty] [--plan FILE] [--yes]
#
# Suspends the cluster, reads every remaining volume, shows the plan, and asks before it changes any data.
# --lost names pods whose volumes are gone or unreachable. --plan continues a plan that was interrupted.
# While all majorities are intact you do not need this script: the operator replaces lost pods online.
# Needs kubectl. docs/operate/recovery.md explains what a recovery can restore; take snapshots of the volumes first.
set -euo pipefail

usage() { sed -n '2,9s/^# \{0,1\}//p' "$0" >&2; exit 2; }

name='' lost='' namespace='' yes='' plan='' options=()
while [ $# -gt 0 ]; do
  case $1 in
    -n | --namespace) namespace=${2:?a namespace must follow $1}; shift ;;
    --lost) lost=${2:?names of pods must follow --lost}; shift ;;
    --plan) plan=${2:?a file must follow --plan}; shift ;;
    --accept-empty) options+=(--accept-empty) ;;
    --yes) yes=1 ;;
    -*) usage ;;
    *) [ -z "$name" ] || usage; name=$1 ;;
  esac
  shift
done
[ -n "$name" ] || usage

k() { kubectl ${namespace:+--namespace "$namespace"} "$@"; }
say() { printf '%s\n' "== $*"; }
is_lost() { case ,$lost, in *,"$1",*) return 0 ;; esac; return 1; }

kubectl_text="kubectl${namespace:+ --namespace $namespace}"
flags=$(k get mkv "$name" -o 'jsonpath={.spec.suspend},{.spec.paused},{.spec.deletionProtection}')
IFS=, read -r was_suspended was_paused is_protected <<<"$flags"
# The nodes derive the members' replica IDs from this list, so the plan must name the same members.
list_members() { k get configmap "$name-prophet" -o 'jsonpath={.data.MATRIXKV_INITIAL_PROPHET}' | sed 's/=[^,]*//g'; }
members=$(list_members)
[ -n "$members" ] || { say "ConfigMap $name-prophet lists no members of Prophet" >&2; exit 1; }

# Prints the commands that give the named pods empty volumes.
say_how_to_replace() {
  local claims=${*/#/data-}
  [ "$is_protected" != true ] || say "  $kubectl_text annotate pvc $claims matrixkv.io/allow-deletion=true"
  say "  $kubectl_text delete pvc $claims --wait=false --ignore-not-found"
  say "  $kubectl_text delete pod $* --wait=false --ignore-not-found"
}

lost_members=()
for member in ${members//,/ }; do
  if is_lost "$member"; then lost_members+=("$member"); fi
done
if [ ${#lost_members[@]} -gt 0 ]; then
  say 'Nothing was changed. Every member of Prophet needs a volume, even an empty one. Run:'
  say_how_to_replace "${lost_members[@]}"
  say "When each new pod has started once, run this script again without ${lost_members[*]} in --lost"
  exit 1
fi

# An earlier run may already have applied the given plan.
is_begun=${plan:+1}
opened=matrixkv.io/recovery=$name
clean_up() {
  local status=$?
  rm -r "$folder"
  k delete pod --selector "$opened" --wait=false --grace-period=1 >/dev/null || true
  [ $status = 0 ] && return
  if [ -n "$is_begun" ]; then
    say "The plan may be partly applied, so $name must stay suspended. To finish it, run:"
    say "  $0 $name${namespace:+ --namespace $namespace}${lost:+ --lost $lost} --plan $plan"
    return
  fi
  say "No data was changed. $name is suspended"
  [ "$was_suspended" = true ] ||
    say "To resume it: $kubectl_text patch mkv $name --type merge --patch '{\"spec\":{\"suspend\":false}}'"
}

# Prints a pod that mounts the volume of the given pod, and is admitted and scheduled like it. The
# manifest is a JSONPath template over the StatefulSet: kubectl prints objects and lists as JSON, which
# is YAML, and prints nothing for an absent field.
recovery_pod() {
  local pod=.spec.template.spec
  local node=$pod'.containers[?(@.name=="node")]'
  k get "statefulset/${1%-*}" -o "jsonpath=
apiVersion: v1
kind: Pod
metadata:
  name: $1-recovery
  labels:
    ${opened%=*}: '$name'
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  serviceAccountName: '{$pod.serviceAccountName}'
  priorityClassName: '{$pod.priorityClassName}'
  runtimeClassName: {$pod.runtimeClassName}
  imagePullSecrets: {$pod.imagePullSecrets}
  tolerations: {$pod.tolerations}
  nodeSelector: {$pod.nodeSelector}
  affinity:
    nodeAffinity: {$pod.affinity.nodeAffinity}
  securityContext: {$pod.securityContext}
  containers:
    - name: recovery
      image: '{$node.image}'
      imagePullPolicy: {$node.imagePullPolicy}
      command: [node, --eval, 'setInterval(Boolean, 2 ** 30)']
      resources: {$node.resources}
      securityContext: {$node.securityContext}
      volumeMounts:
        - name: data
          mountPath: /data
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: data
      persistentVolumeClaim:
        claimName: data-$1
    - name: tmp
      emptyDir: {'{}'}
"
}

say "Suspending $name"
[ "$was_paused" != true ] || say 'Setting spec.paused to false, because the operator must stop the pods'
k patch mkv "$name" --type merge --patch '{"spec":{"suspend":true,"paused":false}}' >/dev/null
folder=$(mktemp -d)
trap clean_up EXIT
k delete pod --selector "$opened" --grace-period=1 >/dev/null
cluster=app.kubernetes.io/name=matrixkv,app.kubernetes.io/instance=$name
for pod in $(k get pod --selector "$cluster" -o 'jsonpath={.items[*].metadata.name}'); do
  # A pod on a Node that is gone never terminates.
  is_lost "$pod" || k wait "pod/$pod" --for=delete --timeout=5m
done
# The operator updates the list for as long as Prophet responds.
members=$(list_members)

say 'Opening the remaining volumes'
pods=() stale=()
for claim in $(k get pvc --selector "$cluster" -o 'jsonpath={.items[*].metadata.name}'); do
  pod=${claim#data-}
  if is_lost "$pod"; then stale+=("$pod"); continue; fi
  pods+=("$pod")
  recovery_pod "$pod" | k create --filename - >/dev/null
done
[ ${#pods[@]} -gt 0 ] || { say "No volume of $name is left to recover from" >&2; exit 1; }
k wait pod --selector "$opened" --for=condition=Ready --timeout=5m >/dev/null

inside() { local pod=$1; shift; k exec --stdin "$pod-recovery" --container recovery -- "$@"; }
# Under load kubectl now and then cuts what it carries, without a word: nothing counts before it was compared.
same() { [ "$(sha256sum <"$2" | cut -d' ' -f1)" = "$(inside "$1" node -p "require('crypto').hash('sha256', fs.readFileSync('$3'))" </dev/null)" ]; }
carry() { # carry to|from POD FILE PLACE-IN-POD
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    if [ "$1" = to ]; then inside "$2" sh -c "cat > $4" <"$3"; else inside "$2" cat "$4" </dev/null >"$3"; fi
    if same "$2" "$3" "$4"; then return; fi
  done
  say "Cannot copy $4 $1 pod $2-recovery" >&2
  return 1
}

if [ -z "$plan" ]; then
  first=${pods[0]} files=()
  for pod in "${pods[@]}"; do
    inside "$pod" mkv recover collect /data/matrixkv --to "/tmp/$pod.report" </dev/null
    files+=("/tmp/$pod.report")
    [ "$pod" = "$first" ] && continue
    carry from "$pod" "$folder/report" "/tmp/$pod.report"
    carry to "$first" "$folder/report" "/tmp/$pod.report"
  done
  say 'The plan'
  inside "$first" mkv recover plan "${files[@]}" --prophet "$members" --lost "$lost" "${options[@]}" \
    --to /tmp/the.plan </dev/null | tee "$folder/said" | sed "/The plan is in .tmp/d"
  cluster_id=$(sed -n 's/^Cluster .* goes on as \(.*\)$/\1/p' "$folder/said")
  [ -n "$cluster_id" ]
  plan=$cluster_id.plan
  carry from "$first" "$plan" /tmp/the.plan
fi
cluster_id=$(basename "$plan" .plan)

if [ -z "$yes" ]; then
  read -r -p "Type $cluster_id to carry it out: " answer
  [ "$answer" = "$cluster_id" ]
fi
for pod in "${pods[@]}"; do carry to "$pod" "$plan" /tmp/the.plan; done
is_begun=1
for pod in "${pods[@]}"; do
  # Its output tells how to start nodes by hand, which the operator does here.
  inside "$pod" mkv recover apply /data/matrixkv --plan /tmp/the.plan --yes </dev/null >/dev/null
  say "Applied the plan to the volume of $pod"
done

say "Starting $name as $cluster_id"
k delete pod --selector "$opened" --grace-period=1 >/dev/null
k patch mkv "$name" --type merge --patch "{\"spec\":{\"suspend\":false,\"clusterID\":\"$cluster_id\"}}"
rm "$plan"
say 'Restart applications that use the client library: they stay with the old cluster id.'
if [ ${#stale[@]} -gt 0 ]; then
  say 'The cluster rejects the volumes of the lost pods from now on. To replace them with empty ones, run:'
  say_how_to_replace "${stale[@]}"
fi
