#!/usr/bin/env bash
# Runs mkv recover on Kubernetes, for a cluster that permanently lost the quorum of a shard or of Prophet.
#
#   deploy/recover.sh NAME [-n NAMESPACE] [--lost POD,...] [--accept-empty] [--plan FILE] [--yes]
#
# Suspends the cluster, reads every remaining volume, shows the plan, and prompts before it changes any data.
# --lost names the pods whose volumes are lost or unreachable. --plan resumes an interrupted plan.
# You do not need this script while every quorum is intact: the operator replaces lost pods online.
# Requires kubectl. Snapshot the volumes first. docs/operate/recovery.md explains what a recovery can restore.
set -euo pipefail

usage() { sed -n '2,9s/^# \{0,1\}//p' "$0" >&2; exit 2; }

name='' lost='' namespace='' yes='' plan='' accept_empty=''
while [ $# -gt 0 ]; do
  case $1 in
    -n | --namespace) namespace=${2:?$1 requires a namespace}; shift ;;
    --lost) lost=${2:?--lost requires pod names}; shift ;;
    --plan) plan=${2:?--plan requires a file}; shift ;;
    --accept-empty) accept_empty=1 ;;
    --yes) yes=1 ;;
    -*) usage ;;
    *) [ -z "$name" ] || usage; name=$1 ;;
  esac
  shift
done
[ -n "$name" ] || usage

k() { kubectl ${namespace:+--namespace "$namespace"} "$@"; }
log() { printf '%s\n' "== $*"; }
is_lost() { case ,$lost, in *,"$1",*) return 0 ;; esac; return 1; }

kubectl_text="kubectl${namespace:+ --namespace $namespace}"
flags=$(k get mkv "$name" -o 'jsonpath={.spec.suspend},{.spec.paused},{.spec.deletionProtection}')
IFS=, read -r was_suspended was_paused is_protected <<<"$flags"
# The nodes derive the members' replica IDs from this list, so the plan must name the same members.
list_members() { k get configmap "$name-prophet" -o 'jsonpath={.data.MATRIXKV_INITIAL_PROPHET}' | sed 's/=[^,]*//g'; }
members=$(list_members)
[ -n "$members" ] || { log "ConfigMap $name-prophet lists no Prophet members" >&2; exit 1; }

# Prints the commands that give the named pods empty volumes.
log_replace_commands() {
  local claims=${*/#/data-}
  [ "$is_protected" != true ] || log "  $kubectl_text annotate pvc $claims matrixkv.io/allow-deletion=true"
  log "  $kubectl_text delete pvc $claims --wait=false --ignore-not-found"
  log "  $kubectl_text delete pod $* --wait=false --ignore-not-found"
}

lost_members=()
for member in ${members//,/ }; do
  if is_lost "$member"; then lost_members+=("$member"); fi
done
if [ ${#lost_members[@]} -gt 0 ]; then
  log 'Nothing was changed. Every Prophet member needs a volume, even an empty one. Run:'
  log_replace_commands "${lost_members[@]}"
  log "When each new pod has started once, run this script again without ${lost_members[*]} in --lost"
  exit 1
fi

# An earlier run may already have applied the given plan.
is_started=${plan:+1}
recovery_label=matrixkv.io/recovery=$name
clean_up() {
  local status=$?
  rm -r "$folder"
  k delete pod --selector "$recovery_label" --wait=false --grace-period=1 >/dev/null || true
  [ $status = 0 ] && return
  if [ -n "$is_started" ]; then
    log "The plan may be partly applied, so $name must stay suspended. To finish it, run:"
    log "  $0 $name${namespace:+ --namespace $namespace}${lost:+ --lost $lost} --plan $plan"
    return
  fi
  log "No data was changed. $name is suspended"
  [ "$was_suspended" = true ] ||
    log "To resume it: $kubectl_text patch mkv $name --type merge --patch '{\"spec\":{\"suspend\":false}}'"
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
    ${recovery_label%=*}: '$name'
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

cluster=app.kubernetes.io/name=matrixkv,app.kubernetes.io/instance=$name
# A node that is stopped during its first start leaves no database on its volume, and cannot join the plan.
# One that keeps crashing must not prevent the recovery.
log 'Waiting up to a minute for nodes that are starting'
k wait pod --selector "$cluster" --timeout=1m \
  --for='jsonpath={.status.containerStatuses[?(@.name=="node")].started}=true' >/dev/null 2>&1 || true

log "Suspending $name"
[ "$was_paused" != true ] || log 'Setting spec.paused to false, because the operator must stop the pods'
k patch mkv "$name" --type merge --patch '{"spec":{"suspend":true,"paused":false}}' >/dev/null
folder=$(mktemp -d)
trap clean_up EXIT
k delete pod --selector "$recovery_label" --grace-period=1 >/dev/null
for pod in $(k get pod --selector "$cluster" -o 'jsonpath={.items[*].metadata.name}'); do
  # A pod on a Node that is gone never terminates.
  is_lost "$pod" || k wait "pod/$pod" --for=delete --timeout=5m
done
# The operator updates the list for as long as Prophet responds.
members=$(list_members)

log 'Mounting the remaining volumes'
pods=() stale=()
for claim in $(k get pvc --selector "$cluster" -o 'jsonpath={.items[*].metadata.name}'); do
  pod=${claim#data-}
  if is_lost "$pod"; then stale+=("$pod"); continue; fi
  pods+=("$pod")
  recovery_pod "$pod" | k create --filename - >/dev/null
done
[ ${#pods[@]} -gt 0 ] || { log "No volume of $name is left to recover from" >&2; exit 1; }
k wait pod --selector "$recovery_label" --for=condition=Ready --timeout=5m >/dev/null

inside() { local pod=$1; shift; k exec --stdin "$pod-recovery" --container recovery -- "$@"; }
# Under load, kubectl exec sometimes truncates a stream without an error, so every copy is verified by its checksum.
has_same_checksum() { [ "$(sha256sum <"$2" | cut -d' ' -f1)" = "$(inside "$1" node -p "require('crypto').hash('sha256', fs.readFileSync('$3'))" </dev/null)" ]; }
copy() { # copy to|from POD LOCAL-FILE PATH-IN-POD
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    if [ "$1" = to ]; then inside "$2" sh -c "cat > $4" <"$3"; else inside "$2" cat "$4" </dev/null >"$3"; fi
    if has_same_checksum "$2" "$3" "$4"; then return; fi
  done
  log "Cannot copy $4 $1 pod $2-recovery" >&2
  return 1
}

if [ -z "$plan" ]; then
  first=${pods[0]} files=()
  for pod in "${pods[@]}"; do
    inside "$pod" mkv recover collect /data/matrixkv --to "/tmp/$pod.report" </dev/null
    files+=("/tmp/$pod.report")
    [ "$pod" = "$first" ] && continue
    copy from "$pod" "$folder/report" "/tmp/$pod.report"
    copy to "$first" "$folder/report" "/tmp/$pod.report"
  done
  log 'Recovery plan'
  inside "$first" mkv recover plan "${files[@]}" --prophet "$members" --lost "$lost" ${accept_empty:+--accept-empty} \
    --to /tmp/the.plan </dev/null | tee "$folder/said" | sed "/The plan is in .tmp/d"
  cluster_id=$(sed -n 's/^Cluster .* goes on as \(.*\)$/\1/p' "$folder/said")
  [ -n "$cluster_id" ]
  plan=$cluster_id.plan
  copy from "$first" "$plan" /tmp/the.plan
fi
cluster_id=$(basename "$plan" .plan)

if [ -z "$yes" ]; then
  read -r -p "Type $cluster_id to apply the plan: " reply
  [ "$reply" = "$cluster_id" ]
fi
for pod in "${pods[@]}"; do copy to "$pod" "$plan" /tmp/the.plan; done
is_started=1
for pod in "${pods[@]}"; do
  # Discard the output: it explains how to start nodes manually, but here the operator starts them.
  inside "$pod" mkv recover apply /data/matrixkv --plan /tmp/the.plan --yes </dev/null >/dev/null
  log "Applied the plan to the volume of $pod"
done

log "Starting $name with cluster ID $cluster_id"
k delete pod --selector "$recovery_label" --grace-period=1 >/dev/null
k patch mkv "$name" --type merge --patch "{\"spec\":{\"suspend\":false,\"clusterID\":\"$cluster_id\"}}"
rm "$plan"
log 'Restart applications that use the client library, because they keep the old cluster ID.'
if [ ${#stale[@]} -gt 0 ]; then
  log 'The cluster now rejects the volumes of the lost pods. To replace them with empty ones, run:'
  log_replace_commands "${stale[@]}"
fi
