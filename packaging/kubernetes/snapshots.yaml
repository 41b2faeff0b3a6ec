# Made from the chart by `pnpm manifests`. Change that, and not this file.
---
# Source: holdfast/templates/snapshots.yaml
apiVersion: v1
kind: ServiceAccount
metadata: { name: holdfast-snapshotter, namespace: holdfast }
---
# Source: holdfast/templates/snapshots.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-snapshotter }
rules:
  - { apiGroups: [""], resources: [events], verbs: [create, update, patch] }
  - { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotclasses], verbs: [get, list, watch] }
  - { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list, watch, update, patch] }
  - { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents/status], verbs: [update, patch] }
  - { apiGroups: [groupsnapshot.storage.k8s.io], resources: [volumegroupsnapshotclasses], verbs: [get, list, watch] }
  - { apiGroups: [groupsnapshot.storage.k8s.io], resources: [volumegroupsnapshotcontents], verbs: [get, list, watch, update, patch] }
  - { apiGroups: [groupsnapshot.storage.k8s.io], resources: [volumegroupsnapshotcontents/status], verbs: [update, patch] }
---
# Source: holdfast/templates/snapshots.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-snapshotter }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-snapshotter }
subjects: [{ kind: ServiceAccount, name: holdfast-snapshotter, namespace: holdfast }]
---
# Source: holdfast/templates/snapshots.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-snapshotter, namespace: holdfast }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-leader-election }
subjects: [{ kind: ServiceAccount, name: holdfast-snapshotter, namespace: holdfast }]
---
# Source: holdfast/templates/snapshots.yaml
apiVersion: apps/v1
kind: Deployment
metadata: { name: holdfast-snapshotter, namespace: holdfast }
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: snapshotter
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: snapshotter
    spec:
      serviceAccountName: holdfast-snapshotter
      priorityClassName: system-cluster-critical
      securityContext: { seLinuxOptions: { type: spc_t } }
      nodeSelector: { holdfast/storage: "true" }
      tolerations:
        - key: CriticalAddonsOnly
          operator: Exists
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
        - key: holdfast/storage
          operator: Exists
      imagePullSecrets:
        []
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: holdfast
              app.kubernetes.io/component: snapshotter
      containers:
        - name: snapshotter
          image: "registry.k8s.io/sig-storage/csi-snapshotter:v8.7.1"
          # Holdfast waits 30 s for a quorum, and then says which hosts are missing.
          args: ["--csi-address=/csi/csi.sock","--leader-election","--timeout=60s"]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
          securityContext:
            # The socket is root's.
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: socket, mountPath: /csi }]
      volumes:
        - name: socket
          hostPath: { path: "/var/lib/kubelet/plugins/holdfast", type: DirectoryOrCreate }
---
# Source: holdfast/templates/snapshots.yaml
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata: { name: holdfast }
driver: holdfast
deletionPolicy: Delete

