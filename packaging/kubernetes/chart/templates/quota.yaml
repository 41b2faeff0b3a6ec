# Outside kube-system, GKE admits pods of these classes only where a quota names them. The number is not meant to limit.
apiVersion: v1
kind: ResourceQuota
metadata: { name: holdfast-critical-pods, namespace: {{ .Release.Namespace }} }
spec:
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - { scopeName: PriorityClass, operator: In, values: [system-node-critical, system-cluster-critical] }
