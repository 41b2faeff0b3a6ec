# Made from the chart by `pnpm manifests`. Change that, and not this file.
apiVersion: v1
kind: Namespace
metadata:
  name: holdfast
  labels: { pod-security.kubernetes.io/enforce: privileged }
---
# Source: holdfast/templates/quota.yaml
# Outside kube-system, GKE admits pods of these classes only where a quota names them. The number is not meant to limit.
apiVersion: v1
kind: ResourceQuota
metadata: { name: holdfast-critical-pods, namespace: holdfast }
spec:
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - { scopeName: PriorityClass, operator: In, values: [system-node-critical, system-cluster-critical] }

---
# Source: holdfast/templates/guards.yaml
# A drain passes over the pods of DaemonSets. So each storage node has a guard, whose eviction this budget refuses until
# the container `drains` of the storage pods allows one. It sets maxUnavailable; without that, no guard may go.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: holdfast-guard, namespace: holdfast }
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: guard
---
# Source: holdfast/templates/nodes.yaml
apiVersion: v1
kind: ServiceAccount
metadata: { name: holdfast-storage, namespace: holdfast }
---
# Source: holdfast/templates/nodes.yaml
apiVersion: v1
kind: ServiceAccount
metadata: { name: holdfast-client, namespace: holdfast }
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: v1
kind: ServiceAccount
metadata: { name: holdfast-provisioner, namespace: holdfast }
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: v1
kind: ServiceAccount
metadata: { name: holdfast-resizer, namespace: holdfast }
---
# Source: holdfast/templates/nodes.yaml
# The node that begins the cluster fills it. Like the data, it stays when the chart is removed.
apiVersion: v1
kind: Secret
metadata:
  name: holdfast-peer-token
  namespace: holdfast
  annotations: { helm.sh/resource-policy: keep }
---
# Source: holdfast/templates/nodes.yaml
# The node that begins the cluster fills it. Like the data, it stays when the chart is removed.
apiVersion: v1
kind: Secret
metadata:
  name: holdfast-client-token
  namespace: holdfast
  annotations: { helm.sh/resource-policy: keep }
---
# Source: holdfast/templates/driver.yaml
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: holdfast
  annotations: { storageclass.kubernetes.io/is-default-class: "false" }
provisioner: holdfast
allowVolumeExpansion: true
reclaimPolicy: Delete
---
# Source: holdfast/templates/driver.yaml
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: holdfast-block
  annotations: { storageclass.kubernetes.io/is-default-class: "false" }
provisioner: holdfast
allowVolumeExpansion: true
reclaimPolicy: Delete
parameters:
  type: "block"

---
# Source: holdfast/templates/hooks.yaml
# The CSI driver reads the annotations of the pods that have its volumes, also to report hooks that it may not run.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-find-hooks }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [get] }
---
# Source: holdfast/templates/nodes.yaml
# A node that joins looks for the addresses of the storage nodes, and for its own zone. Those look which of them are cordoned.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-join }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [list] }
  # Whether Karpenter lets a node expire.
  - { apiGroups: [karpenter.sh], resources: [nodeclaims], verbs: [list] }
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-provisioner }
rules:
  - { apiGroups: [""], resources: [events], verbs: [create, update, patch] }
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch] }
  - { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, update, patch] }
  - { apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list] }
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-resizer }
rules:
  - { apiGroups: [""], resources: [events], verbs: [create, update, patch] }
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, patch] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch] }
  - { apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch] }
  - { apiGroups: [storage.k8s.io], resources: [volumeattributesclasses], verbs: [get, list, watch] }
---
# Source: holdfast/templates/hooks.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-find-hooks }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-find-hooks }
subjects:
  - kind: ServiceAccount
    name: holdfast-storage
    namespace: holdfast
  - kind: ServiceAccount
    name: holdfast-client
    namespace: holdfast

---
# Source: holdfast/templates/nodes.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-join }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-join }
subjects:
  - { kind: ServiceAccount, name: holdfast-storage, namespace: holdfast }
  - { kind: ServiceAccount, name: holdfast-client, namespace: holdfast }
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-provisioner }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-provisioner }
subjects: [{ kind: ServiceAccount, name: holdfast-provisioner, namespace: holdfast }]
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-resizer }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-resizer }
subjects: [{ kind: ServiceAccount, name: holdfast-resizer, namespace: holdfast }]
---
# Source: holdfast/templates/guards.yaml
# No right here makes or changes a pod, which could then be a privileged one on any node.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-drains, namespace: holdfast }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list, delete] }
  - { apiGroups: [""], resources: [pods/binding], verbs: [create] }
  - { apiGroups: [apps], resources: [replicasets/scale], resourceNames: [holdfast-guard], verbs: [get, patch] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], resourceNames: [holdfast-guard], verbs: [get, patch] }
---
# Source: holdfast/templates/nodes.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-storage, namespace: holdfast }
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [holdfast-peer-token, holdfast-client-token]
    verbs: [get, patch]
---
# Source: holdfast/templates/nodes.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-client, namespace: holdfast }
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [holdfast-client-token]
    verbs: [get]
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-leader-election, namespace: holdfast }
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
---
# Source: holdfast/templates/guards.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-drains, namespace: holdfast }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-drains }
subjects: [{ kind: ServiceAccount, name: holdfast-storage, namespace: holdfast }]

---
# Source: holdfast/templates/nodes.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-storage, namespace: holdfast }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-storage }
subjects: [{ kind: ServiceAccount, name: holdfast-storage, namespace: holdfast }]
---
# Source: holdfast/templates/nodes.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-client, namespace: holdfast }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-client }
subjects: [{ kind: ServiceAccount, name: holdfast-client, namespace: holdfast }]
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-provisioner, namespace: holdfast }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-leader-election }
subjects: [{ kind: ServiceAccount, name: holdfast-provisioner, namespace: holdfast }]
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-resizer, namespace: holdfast }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-leader-election }
subjects: [{ kind: ServiceAccount, name: holdfast-resizer, namespace: holdfast }]
---
# Source: holdfast/templates/keeper.yaml
# The mount of each node. It has a pod of its own, so that open files outlive all the others.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: holdfast-keeper, namespace: holdfast }
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: keeper
  # The new pod starts beside the old one, and takes the mount over.
  updateStrategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: keeper
      annotations: { cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false" }
    spec:
      priorityClassName: system-node-critical
      # Peers reach each other by the nodes' addresses, also while the network of pods is down.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      # The mount looks at the programs that use it, and the driver ends those of a volume that this node has lost.
      hostPID: true
      securityContext: { seLinuxOptions: { type: spc_t } }
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      imagePullSecrets:
        []
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      containers:
        - name: keeper
          image: "holdfast:latest"
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: HOLDFAST_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - name: HOLDFAST_PORT
              value: "7400"
          args: [kubernetes, keeper, --mount-path, "/mnt/cluster"]
          securityContext: { privileged: true }
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          readinessProbe:
            exec: { command: [test, -e, /run/keeper-ready] }
            periodSeconds: 5
            timeoutSeconds: 10
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: etc, mountPath: /etc/holdfast }
            - { name: run, mountPath: /run/holdfast, mountPropagation: Bidirectional }
            - { name: mnt, mountPath: "/mnt", mountPropagation: Bidirectional }
      volumes:
        - { name: data, hostPath: { path: "/var/lib/holdfast", type: DirectoryOrCreate } }
        - { name: etc, hostPath: { path: "/etc/holdfast", type: DirectoryOrCreate } }
        - { name: run, hostPath: { path: /run/holdfast, type: DirectoryOrCreate } }
        - { name: mnt, hostPath: { path: "/mnt", type: DirectoryOrCreate } }

---
# Source: holdfast/templates/nodes.yaml
# The peer, the CSI driver, scheduled backups and the dashboard.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: holdfast-storage, namespace: holdfast }
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: storage
  minReadySeconds: 30
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: storage
      annotations: { cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false" }
    spec:
      priorityClassName: system-node-critical
      # Peers reach each other by the nodes' addresses, also while the network of pods is down.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      # The mount looks at the programs that use it, and the driver ends those of a volume that this node has lost.
      hostPID: true
      securityContext: { seLinuxOptions: { type: spc_t } }
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      imagePullSecrets:
        []
      terminationGracePeriodSeconds: 90
      serviceAccountName: holdfast-storage
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{ key: holdfast/storage, operator: In, values: ["true"] }]
      initContainers:
        - name: join
          image: "holdfast:latest"
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: HOLDFAST_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - name: HOLDFAST_PORT
              value: "7400"
          args: [kubernetes, join, --role, node]
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: etc, mountPath: /etc/holdfast }
      containers:
        - name: holdfast
          image: "holdfast:latest"
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: HOLDFAST_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - name: HOLDFAST_PORT
              value: "7400"
          args:
            - run
            - --no-mount
            - --no-driver
            - --csi
            - "--kubelet=/var/lib/kubelet"
            - "--mount-path=/run/holdfast/volumes/mnt_cluster"
          securityContext: { privileged: true }
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
          readinessProbe:
            httpGet: { host: 127.0.0.1, port: 7404, path: /readyz }
            periodSeconds: 5
            timeoutSeconds: 10
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: etc, mountPath: /etc/holdfast }
            - { name: run, mountPath: /run/holdfast, mountPropagation: Bidirectional }
            - { name: mnt, mountPath: "/mnt", mountPropagation: Bidirectional }
            - { name: kubelet, mountPath: "/var/lib/kubelet", mountPropagation: Bidirectional }
            # Block volumes get loop devices that appear after the container has started.
            - { name: dev, mountPath: /dev }
        # See guards.yaml.
        - name: drains
          image: "holdfast:latest"
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: HOLDFAST_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - name: HOLDFAST_PORT
              value: "7400"
          args: [kubernetes, drains]
          resources:
            requests:
              cpu: 10m
              memory: 128Mi
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: etc, mountPath: /etc/holdfast }
            - { name: guard, mountPath: /run/holdfast-guard }
      volumes:
        - { name: guard, hostPath: { path: /run/holdfast-guard, type: DirectoryOrCreate } }
        - { name: data, hostPath: { path: "/var/lib/holdfast", type: DirectoryOrCreate } }
        - { name: etc, hostPath: { path: "/etc/holdfast", type: DirectoryOrCreate } }
        - { name: run, hostPath: { path: /run/holdfast, type: DirectoryOrCreate } }
        - { name: mnt, hostPath: { path: "/mnt", type: DirectoryOrCreate } }
        - { name: kubelet, hostPath: { path: "/var/lib/kubelet", type: Directory } }
        - { name: dev, hostPath: { path: /dev, type: Directory } }
---
# Source: holdfast/templates/nodes.yaml
# The CSI driver of a node that only mounts.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: holdfast-client, namespace: holdfast }
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: client
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: client
      annotations: { cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false" }
    spec:
      priorityClassName: system-node-critical
      # Peers reach each other by the nodes' addresses, also while the network of pods is down.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      # The mount looks at the programs that use it, and the driver ends those of a volume that this node has lost.
      hostPID: true
      securityContext: { seLinuxOptions: { type: spc_t } }
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      imagePullSecrets:
        []
      terminationGracePeriodSeconds: 90
      serviceAccountName: holdfast-client
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{ key: holdfast/storage, operator: NotIn, values: ["true"] }]
      initContainers:
        - name: join
          image: "holdfast:latest"
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: HOLDFAST_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - name: HOLDFAST_PORT
              value: "7400"
          args: [kubernetes, join, --role, client]
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: etc, mountPath: /etc/holdfast }
      containers:
        - name: holdfast
          image: "holdfast:latest"
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: HOLDFAST_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - name: HOLDFAST_PORT
              value: "7400"
          args:
            - run
            - --no-mount
            - --no-driver
            - --csi
            - "--kubelet=/var/lib/kubelet"
            - "--mount-path=/run/holdfast/volumes/mnt_cluster"
          securityContext: { privileged: true }
          resources:
            requests:
              cpu: 10m
              memory: 128Mi
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: etc, mountPath: /etc/holdfast }
            - { name: run, mountPath: /run/holdfast, mountPropagation: Bidirectional }
            - { name: mnt, mountPath: "/mnt", mountPropagation: Bidirectional }
            - { name: kubelet, mountPath: "/var/lib/kubelet", mountPropagation: Bidirectional }
            # Block volumes get loop devices that appear after the container has started.
            - { name: dev, mountPath: /dev }
      volumes:
        - { name: data, hostPath: { path: "/var/lib/holdfast", type: DirectoryOrCreate } }
        - { name: etc, hostPath: { path: "/etc/holdfast", type: DirectoryOrCreate } }
        - { name: run, hostPath: { path: /run/holdfast, type: DirectoryOrCreate } }
        - { name: mnt, hostPath: { path: "/mnt", type: DirectoryOrCreate } }
        - { name: kubelet, hostPath: { path: "/var/lib/kubelet", type: Directory } }
        - { name: dev, hostPath: { path: /dev, type: Directory } }

---
# Source: holdfast/templates/guards.yaml
# No Deployment, whose upgrade would leave nodes without a guard. `drains` sets the number of pods, and puts them on nodes.
apiVersion: apps/v1
kind: ReplicaSet
metadata: { name: holdfast-guard, namespace: holdfast }
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: guard
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: guard
      # An autoscaler would delete a storage node that has little else to do, and ask for no other.
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        karpenter.sh/do-not-disrupt: "true"
    spec:
      schedulerName: holdfast
      priorityClassName: system-node-critical
      # So that it starts without the network of pods.
      hostNetwork: true
      securityContext: { seLinuxOptions: { type: spc_t } }
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      tolerations: [{ operator: Exists, effect: NoExecute }]
      imagePullSecrets:
        []
      containers:
        - name: guard
          image: "holdfast:latest"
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
          resources:
            requests:
              cpu: 1m
              memory: 4Mi
          securityContext:
            runAsUser: 65534
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: guard, mountPath: /guard, readOnly: true }]
      volumes:
        - { name: guard, hostPath: { path: /run/holdfast-guard, type: DirectoryOrCreate } }
---
# Source: holdfast/templates/sidecars.yaml
apiVersion: apps/v1
kind: Deployment
metadata: { name: holdfast-provisioner, namespace: holdfast }
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: provisioner
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: provisioner
    spec:
      serviceAccountName: holdfast-provisioner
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
              app.kubernetes.io/component: provisioner
      containers:
        - name: provisioner
          image: "registry.k8s.io/sig-storage/csi-provisioner:v6.4.1"
          # Holdfast waits 30 s for a quorum, and then says which hosts are missing.
          args: ["--csi-address=/csi/csi.sock","--leader-election","--timeout=60s","--extra-create-metadata"]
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
# Source: holdfast/templates/sidecars.yaml
apiVersion: apps/v1
kind: Deployment
metadata: { name: holdfast-resizer, namespace: holdfast }
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/component: resizer
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/component: resizer
    spec:
      serviceAccountName: holdfast-resizer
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
              app.kubernetes.io/component: resizer
      containers:
        - name: resizer
          image: "registry.k8s.io/sig-storage/csi-resizer:v2.3.1"
          # Holdfast waits 30 s for a quorum, and then says which hosts are missing.
          args: ["--csi-address=/csi/csi.sock","--leader-election","--timeout=60s","--handle-volume-inuse-error=false"]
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
# Source: holdfast/templates/driver.yaml
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: holdfast }
spec:
  # Holdfast decides by itself which node has a volume.
  attachRequired: false
  # For the dashboard, which names the pods.
  podInfoOnMount: true
  fsGroupPolicy: File
