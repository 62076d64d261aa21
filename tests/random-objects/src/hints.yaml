# Values of single fields.
texts:
  Container.restartPolicy: [Always]
  ContainerResizePolicy.resourceName: [cpu, memory]
  ContainerResizePolicy.restartPolicy: [NotRequired, RestartContainer]
  ContainerRestartRule.action: [Restart]
  ContainerRestartRuleOnExitCodes.operator: [In, NotIn]
  CronJobSpec.schedule: ["5 4 * * *", "@daily"]
  CronJobSpec.timeZone: [Europe/Paris]
  Event.type: [Normal, Warning, Odd]
  LabelSelectorRequirement.operator: [In, NotIn]
  LimitRangeItem.type: [Container, Pod]
  ObjectFieldSelector.fieldPath: [metadata.name]
  PodOS.name: [linux]
  ResourceFieldSelector.resource: [limits.cpu]
  ServiceAccountTokenProjection.expirationSeconds: [3600]
  ServicePort.nodePort: [30071, 30072]
  ServiceSpec.healthCheckNodePort: [30073]
  CertificateSigningRequestSpec.expirationSeconds: [3600]
  HPAScalingPolicy.type: [Pods, Percent]
  HPAScalingRules.selectPolicy: [Max, Min]
  IngressClassParametersReference.scope: [Cluster]
  IngressClassSpec.controller: [example.test/other]
  MutatingWebhook.name: [other.example.test]
  ValidatingWebhook.name: [other.example.test]
  PodSecurityContext.seLinuxChangePolicy: [Recursive]
  ResourceMetricSource.name: [cpu]
  ContainerResourceMetricSource.name: [cpu]
  ScopedResourceSelectorRequirement.operator: [In, Exists]
  ScopedResourceSelectorRequirement.scopeName: [PriorityClass]
  StatefulSetPersistentVolumeClaimRetentionPolicy.whenDeleted: [Delete, Retain]
  StatefulSetPersistentVolumeClaimRetentionPolicy.whenScaled: [Delete, Retain]
  AzureDiskVolumeSource.cachingMode: [None, ReadOnly]
  AzureDiskVolumeSource.diskURI: ["https://disks.example.test/d"]
  AzureDiskVolumeSource.kind: [Dedicated, Shared]
  CapacityRequestPolicy.default: ["1"]
  CapacityRequestPolicyRange.min: ["1"]
  CapacityRequestPolicyRange.max: ["2"]
  CapacityRequestPolicyRange.step: ["1"]
  FileKeySelector.volumeName: [data]
  QuobyteVolumeSource.registry: ["registry.example.test:7861"]
# Texts of the fields whose names end so, in lower case.
endings:
  ip: [192.0.2.7, "2001:db8::7"]
  ips: [192.0.2.7]
  nameservers: [192.0.2.53]
  addresses: [192.0.2.9]
  cidr: [10.7.0.0/24]
  cidrs: [10.7.0.0/24]
  ranges: [10.7.0.0/24]
  except: [10.7.0.0/28]
  path: [/data/one, data/one]
  apiversion: [v1, apps/v1]
  apigroup: [example.test]
  kind: [Widget, Pod]
  status: ["True", "False", Unknown]
  reason: [ByHand]
  finalizers: [example.test/hold]
  uid: [not-a-uuid, 1b4e28ba-2fa1-41d2-883f-0016d3cca427]
  driver: [d.example.test]
  host: [a.example.test]
  expression: ["true"]
  rule: ["true"]
  url: ["https://hook.example.test/"]
  managedby: [example.test/manager]
  containerid: ["docker://0123"]
  resourceversion: ["7", ab]
  iqn: ["iqn.2001-04.test.example:disk"]
  initiatorname: ["iqn.2001-04.test.example:host"]
# What a new struct starts with, so that any of its other fields can be added.
structs:
  Container: { name: extra, image: busybox }
  EnvFromSource: { secretRef: { name: s } }
  ConfigMapEnvSource: { name: c }
  ConfigMapKeySelector: { name: c }
  ConfigMapProjection: { name: c }
  ConfigMapVolumeSource: { name: c }
  SecretEnvSource: { name: s }
  SecretKeySelector: { name: s }
  SecretProjection: { name: s }
  SecretVolumeSource: { secretName: s }
  DownwardAPIVolumeFile: { path: name, fieldRef: { fieldPath: metadata.name } }
  KeyToPath: { path: file }
  Probe: { exec: { command: ["true"] } }
  ExecAction: { command: ["true"] }
  VolumeMount: { name: data, mountPath: /data }
  LabelSelectorRequirement: { operator: In, values: [a] }
  NodeSelectorRequirement: { operator: In, values: [a] }
  NodeSelectorTerm: { matchExpressions: [{ key: a, operator: Exists }] }
  PodAffinityTerm: { labelSelector: { matchLabels: { a: b } } }
  Toleration: { key: a, effect: NoExecute }
  PersistentVolumeClaimSpec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  PodResourceClaim: { resourceClaimName: claim }
  Condition: { type: Checked, lastTransitionTime: "2001-02-03T04:05:06Z" }
  ContainerStatus: { name: main }
  EventSeries: { count: 2, lastObservedTime: "2001-02-03T04:05:06.000007Z" }
  IngressBackend: { service: { name: web, port: { number: 80 } } }
  HTTPIngressPath: { path: /, pathType: Prefix }
  MetricTarget: { type: AverageValue, averageValue: "1" }
  Subject: { kind: User }
  PodDNSConfigOption: { name: ndots }
  TopologySpreadConstraint: { labelSelector: { matchLabels: { a: b } } }
  PriorityLevelConfigurationCondition: { type: Checked }
  LoadBalancerIngress: { ip: 192.0.2.7 }
  DeviceRequestAllocationResult: { request: r, driver: d.example.test }
  AzureDiskVolumeSource: { diskURI: "https://disks.example.test/d" }
  CapacityRequestPolicy: { default: "1" }
  CapacityRequestPolicyRange: { min: "1" }
  CELDeviceSelector: { expression: "true" }
  ContainerRestartRule: { exitCodes: { operator: In, values: [1] } }
  DeviceCapacity: { value: "8" }
  DeviceSelector: { cel: { expression: "true" } }
  FCVolumeSource: { targetWWNs: [w], lun: 1 }
  FileKeySelector: { volumeName: data }
  ISCSIPersistentVolumeSource: { iqn: "iqn.2001-04.test.example:disk", secretRef: { name: s } }
  ISCSIVolumeSource: { iqn: "iqn.2001-04.test.example:disk", secretRef: { name: s } }
  QuobyteVolumeSource: { registry: "registry.example.test:7861" }
  ScaleIOPersistentVolumeSource: { volumeName: v }
  ScaleIOVolumeSource: { volumeName: v }
  SecretReference: { name: s, namespace: default }
  StorageOSPersistentVolumeSource: { volumeName: v, secretRef: { name: s, namespace: default } }
  StorageOSVolumeSource: { volumeName: v, secretRef: { name: s } }
# What a field, or one of this type, needs beside it in its struct; null for what it excludes.
beside:
  Device.capacity: { allowMultipleAllocations: true }
  FCVolumeSource.wwids: { targetWWNs: null }
  Container.restartPolicyRules: { restartPolicy: Never }
  LeaseSpec.preferredHolder: { strategy: OldestEmulationVersion }
  NetworkPolicyPort.endPort: { port: 1 }
  MetricSpec.containerResource: { type: ContainerResource }
  MetricSpec.external: { type: External }
  MetricSpec.object: { type: Object }
  MetricSpec.pods: { type: Pods }
  MetricSpec.resource: { type: Resource }
  ServiceSpec.healthCheckNodePort: { externalTrafficPolicy: Local }
  LocalVolumeSource:
    hostPath: null
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: a, operator: Exists }] }] } }
  AzureFilePersistentVolumeSource: { hostPath: null }
  CSIPersistentVolumeSource: { hostPath: null }
  CephFSPersistentVolumeSource: { hostPath: null }
  CinderPersistentVolumeSource: { hostPath: null }
  FlexPersistentVolumeSource: { hostPath: null }
  GlusterfsPersistentVolumeSource: { hostPath: null }
  ISCSIPersistentVolumeSource: { hostPath: null }
  RBDPersistentVolumeSource: { hostPath: null }
  ScaleIOPersistentVolumeSource: { hostPath: null }
  StorageOSPersistentVolumeSource: { hostPath: null }
