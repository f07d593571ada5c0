# Required: the image that you built from the Containerfile. The tag is the chart's version unless it is set.
image:
  repository: ""
  tag: ""
# For a registry that asks for a login: [{name: SECRET}].
imagePullSecrets: []

# 1, 3 or 5. The pods of the release NAME are NAME-0, NAME-1 and so on.
controllers: 3

# Required: the text of slurm.conf, by `--set-file slurmConf=FILE`. It has SlurmUser=slurm, and a line
# SlurmctldHost=NAME-0(ADDRESS) for each pod. Nodes and the other pods must reach that address.
slurmConf: ""
# More files for /etc/slurm, by their names.
files: {}

# SlurmctldPort, and the port for the other controllers: muster_replica_port, or else SlurmctldPort + 3.
port: 6817
replicaPort: 6820
# muster_rest_port: the REST API and the web page. 0: the Services do not offer it.
restPort: 0
# "[::]" where pods have IPv6 addresses.
listenAddress: 0.0.0.0

# The user slurm, as on the nodes. For other numbers, build the image with --build-arg SLURM_UID=N and SLURM_GID=N.
slurmUser: {uid: 64030, gid: 64030}

# Required, as AuthType says: a Secret with the site's munge.key, or one with its slurm.key or slurm.jwks.
mungeSecret: ""
slurmKeySecret: ""

# Each controller has a Service of its own name. Use LoadBalancer if nodes are outside of Kubernetes.
service:
  type: ClusterIP
  # The address of each Service, as in the SlurmctldHost lines. If the list is empty, Kubernetes chooses them.
  addresses: []
  annotations: {}
  # More annotations for the Service of one controller, such as its address: {"0": {metallb.io/loadBalancerIPs: 192.0.2.10}}
  annotationsByNumber: {}
  # Cluster would hide the addresses of nodes from the controllers.
  externalTrafficPolicy: Local

# Each controller has a volume of its own. Its sync time is the time of a submit: choose local SSDs.
storage:
  size: 20Gi
  className: ""

resources:
  requests: {cpu: "2", memory: 4Gi}

# Controllers look up the users and groups of the site: mount /var/lib/sss/pipes, or /etc/passwd and /etc/group.
# With AuthInfo=use_client_ids they need neither.
extraVolumes: []
extraVolumeMounts: []
nodeSelector: {}
tolerations: []

# Compute nodes. The set SET is the StatefulSet NAME-SET, and each of its pods is a dynamic node. They need
# AuthType=auth/slurm, MaxNodeCount, and a ProctrackType and TaskPlugin without cgroups. For example:
#
#   nodeSets:
#     cpu:
#       replicas: 4    # leave it out if `kubectl scale` or an autoscaler sets the number
#       conf: CPUs=8 RealMemory=30000 Features=cpu
#       resources: {limits: {cpu: 8, memory: 32Gi}}
# At a pod's memory limit the kernel may kill all its jobs: see "Compute nodes in Kubernetes" in docs/operating/dynamic-nodes.md.
nodeSets: {}
# A Secret with the line of `muster token create node --ttl UNLIMITED` under the name token. The pods wait for it.
nodeTokenSecret: ""
# Each set may replace these.
nodeDefaults:
  # Required: the keys of a NodeName line. Name CPUs and RealMemory, because a pod sees those of its whole host.
  conf: ""
  # With your software, built FROM the controllers' image. Empty: that image.
  image: ""
  # SlurmdPort.
  port: 6818
  # A pod that has to go waits so long for its jobs. Then they are requeued, and have killSeconds to end.
  drainSeconds: 86400
  killSeconds: 120
  resources: {}
  # For home directories and the site's users.
  extraVolumes: []
  extraVolumeMounts: []
  nodeSelector: {}
  tolerations: []
