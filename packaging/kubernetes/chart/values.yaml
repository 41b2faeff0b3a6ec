# Built from docker/Dockerfile, and put where the nodes can pull it.
image: holdfast:latest
imagePullSecrets: []

# False: the hosts run `holdfast run --csi` themselves, under systemd for example. The chart then installs only the rest,
# and nothing holds a drain back.
runOnNodes: true

# Paths on the nodes. Talos can write only below /var: give it /var/lib/holdfast-etc and /var/mnt/cluster.
dataDirectory: /var/lib/holdfast
configDirectory: /etc/holdfast
# Of letters, digits, points and hyphens, and not directly below the root.
mountPath: /mnt/cluster
# MicroK8s has /var/snap/microk8s/common/var/lib/kubelet, and k0s /var/lib/k0s/kubelet.
kubeletDirectory: /var/lib/kubelet

# The first of the six ports of a peer, on the node's own network.
port: 7400
# So that a bucket or a repository can be a Service. With Default, names are looked up as on the node.
dnsPolicy: ClusterFirstWithHostNet
# More options of `holdfast run`, such as --no-ui, and variables for all of Holdfast's containers.
extraArgs: []
env: []

# Holdfast runs on these nodes, and only they can mount volumes.
nodeSelector:
  kubernetes.io/os: linux
tolerations:
  - operator: Exists

# There are no limits: all pods wait for storage that is throttled or killed.
resources:
  storage:
    requests: { cpu: 250m, memory: 512Mi }
  client:
    requests: { cpu: 10m, memory: 128Mi }
  keeper:
    requests: { cpu: 100m, memory: 256Mi }
  drains:
    requests: { cpu: 10m, memory: 128Mi }
  guard:
    requests: { cpu: 1m, memory: 4Mi }
  sidecar:
    requests: { cpu: 10m, memory: 32Mi }

# Seconds for which a peer must be ready before an upgrade goes on to the next.
settleSeconds: 30

# The namespaces whose pods may have hooks: see docs/how-to/hooks.md. Holdfast's pods may then run commands in all pods there.
hookNamespaces: []

# Parameters are the options of a volume: see docs/reference/volume-options.md.
storageClasses:
  holdfast:
    isDefault: false
    reclaimPolicy: Delete
    parameters: {}
  holdfast-block:
    isDefault: false
    reclaimPolicy: Delete
    parameters: { type: block }

# The standard sidecars of Kubernetes. The snapshotter is installed only where the cluster knows VolumeSnapshots.
sidecars:
  replicas: 2
  # They run on storage nodes, so add the taints that you have given those. Name each: a pod that tolerates all comes back to a
  # cordoned node, whose drain then fails.
  tolerations:
    - { key: CriticalAddonsOnly, operator: Exists }
    - { key: node-role.kubernetes.io/control-plane, operator: Exists }
    - { key: holdfast/storage, operator: Exists }
  provisioner: registry.k8s.io/sig-storage/csi-provisioner:v6.4.1
  resizer: registry.k8s.io/sig-storage/csi-resizer:v2.3.1
  snapshotter: registry.k8s.io/sig-storage/csi-snapshotter:v8.7.1
