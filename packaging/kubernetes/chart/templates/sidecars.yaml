{{- define "holdfast.provisionerRules" -}}
- { apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete] }
- { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update] }
- { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch] }
- { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, update, patch] }
- { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list] }
{{- end }}
{{- define "holdfast.resizerRules" -}}
- { apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, patch] }
- { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch] }
- { apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch] }
- { apiGroups: [storage.k8s.io], resources: [volumeattributesclasses], verbs: [get, list, watch] }
{{- end -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-leader-election, namespace: {{ .Release.Namespace }} }
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
---
{{ include "holdfast.sidecar" (dict "root" . "name" "provisioner" "args" (list "--extra-create-metadata") "rules" (include "holdfast.provisionerRules" .)) }}
---
{{ include "holdfast.sidecar" (dict "root" . "name" "resizer" "args" (list "--handle-volume-inuse-error=false") "rules" (include "holdfast.resizerRules" .)) }}
