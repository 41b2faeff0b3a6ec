{{- if .Values.runOnNodes -}}
{{- $namespace := .Release.Namespace -}}
# A drain passes over the pods of DaemonSets. So each storage node has a guard, whose eviction this budget refuses until
# the container `drains` of the storage pods allows one. It sets maxUnavailable; without that, no guard may go.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: holdfast-guard, namespace: {{ $namespace }} }
spec:
  selector:
    matchLabels: {{- include "holdfast.labels" "guard" | nindent 6 }}
---
# No Deployment, whose upgrade would leave nodes without a guard. `drains` sets the number of pods, and puts them on nodes.
apiVersion: apps/v1
kind: ReplicaSet
metadata: { name: holdfast-guard, namespace: {{ $namespace }} }
spec:
  selector:
    matchLabels: {{- include "holdfast.labels" "guard" | nindent 6 }}
  template:
    metadata:
      labels: {{- include "holdfast.labels" "guard" | nindent 8 }}
      # An autoscaler would delete a storage node that has little else to do, and ask for no other.
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        karpenter.sh/do-not-disrupt: "true"
    spec:
      schedulerName: holdfast
      priorityClassName: system-node-critical
      # So that it starts without the network of pods.
      hostNetwork: true
      {{ include "holdfast.seLinux" . }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      tolerations: [{ operator: Exists, effect: NoExecute }]
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      containers:
        - name: guard
          image: {{ .Values.image | quote }}
          imagePullPolicy: IfNotPresent
          # Its log says what a drain waits for.
          command:
            - sh
            - -c
            - |
              while sleep 2; do
                now=$(cat /guard/state 2>/dev/null)
                [ "$now" = "$told" ] || echo "$now"
                told=$now
              done
          # It is ready only while `drains` on its node keeps confirming the budget. A guard that is not ready uses the budget up.
          readinessProbe:
            exec: { command: [sh, -c, 'cat /guard/state; [ "$(date +%s)" -lt "$(cat /guard/ready-until)" ]'] }
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 1
          resources: {{- toYaml .Values.resources.guard | nindent 12 }}
          securityContext:
            runAsUser: 65534
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: guard, mountPath: /guard, readOnly: true }]
      volumes:
        - { name: guard, hostPath: { path: /run/holdfast-guard, type: DirectoryOrCreate } }
---
# No right here makes or changes a pod, which could then be a privileged one on any node.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-drains, namespace: {{ $namespace }} }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, delete] }
  - { apiGroups: [""], resources: [pods/binding], verbs: [create] }
  - { apiGroups: [apps], resources: [replicasets/scale], resourceNames: [holdfast-guard], verbs: [get, patch] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], resourceNames: [holdfast-guard], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-drains, namespace: {{ $namespace }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-drains }
subjects: [{ kind: ServiceAccount, name: holdfast-storage, namespace: {{ $namespace }} }]
{{- end }}
