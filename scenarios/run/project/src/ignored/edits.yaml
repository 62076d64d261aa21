# What a verdict on a change can say about each edit. An edit without a row gets a note.
#
# of         kinds: built-in ones as in silent.yaml, custom ones as `KIND.GROUP` or `*.GROUP`, and `*` for all.
# paths      as paths.rs describes them. A row covers the fields below its own, unless they have rows themselves. Among
#            the patterns for the keys of a map, the longest wins.
# objects    the row is about whole objects that are `added` or `deleted`.
#
# A row has one of these three:
# simulated  the files that read the fields, from the root of the repository; or `silent.yaml` if that table names them.
# harmless   why the edit cannot keep pods from running or requests from arriving.
# noted      the end of the note. `unless` names a kind of edit that needs none: see `Exemption` in edits.rs. The fields
#            of a new object get such a note only with `in_new_objects`.
#
# The engine reads more fields than are `simulated` here. A verdict assumes that programs work, so it says nothing about
# a field that only a program would notice.

- of: "*"
  rows:
  - harmless: they identify the object, or the cluster writes them
    paths: >-
      /{apiVersion,kind,status}
      /metadata.{creationTimestamp,generateName,generation,managedFields,name,namespace,resourceVersion,selfLink,uid}
  - &private_keys
    harmless: by convention, tools act only on keys with a prefix; the selectors in the files are simulated
    paths: /metadata.{annotations,labels}[*]
  - &keys_of_tools
    noted: &tools how other tools react is not simulated
    in_new_objects: true
    paths: /metadata.{annotations,labels}[*/*]
  - &descriptions
    harmless: they describe the object, are for monitoring, or only start a rollout
    paths: >-
      /metadata.{annotations,labels}[{app.kubernetes.io/*,helm.sh/chart,*/version,*/bundle-version,*checksum*,*-hash}]
      /metadata.{annotations,labels}[{prometheus.io,*.datadoghq.com,gethomepage.dev}/*]
      /metadata.annotations[{kubectl,deployment,config}.kubernetes.io/*]
      /metadata.annotations[{kubernetes.io/change-cause,kubernetes.io/description,deprecated.daemonset.*}]
  - &own_keys
    harmless: they are settings of wavetank
    paths: /metadata.annotations[*wavetank.dev/*]
  - harmless: they only steer the deployment tools, whose steps are simulated
    paths: >-
      /metadata.annotations[{helm.sh/*,meta.helm.sh/*,argocd.argoproj.io/*}]
      /metadata.{annotations,labels}[*.toolkit.fluxcd.io/*]

- of: pod
  rows:
  - *private_keys
  - *keys_of_tools
  - *descriptions
  - *own_keys
  - {harmless: controllers do not copy them from a template, paths: "/metadata.{creationTimestamp,name,namespace}"}
  - simulated: silent.yaml
    paths: >-
      activeDeadlineSeconds affinity nodeName nodeSelector os overhead preemptionPolicy priority priorityClassName
      resourceClaims resources.requests restartPolicy schedulerName schedulingGates terminationGracePeriodSeconds
      tolerations topologySpreadConstraints volumes.name
      LASTING.{image,imagePullPolicy,ports,resizePolicy,resources.{limits,requests},restartPolicy,restartPolicyRules}
      LASTING.PROBE.{failureThreshold,initialDelaySeconds,periodSeconds,successThreshold,terminationGracePeriodSeconds}
      LASTING.HOOK.sleep
  - harmless: they only say how an exit is reported
    paths: LASTING.terminationMessage{Path,Policy}
  - {harmless: the API server copies it to serviceAccountName, paths: serviceAccount}
  - noted: &program whether its program works with that is not simulated
    paths: >-
      automountServiceAccountToken dnsConfig dnsPolicy enableServiceLinks hostAliases hostNetwork hostname
      serviceAccountName shareProcessNamespace subdomain
      volumes.{configMap,downwardAPI,emptyDir,ephemeral,persistentVolumeClaim,projected,secret}
      LASTING.{args,command,env,envFrom,name,resources.claims,stdin,tty,volumeMounts,workingDir}
  # With a row for one of its fields, a note names each field of a securityContext.
  - {noted: *program, paths: "{,LASTING.}securityContext{,.runAsUser}"}
  - noted: *program
    unless: raised
    paths: LASTING.resources.limits[{cpu,ephemeral-storage,memory}]
  - {noted: *program, unless: not-lowered, paths: LASTING.PROBE.timeoutSeconds}
  - {noted: *program, unless: added, paths: LASTING.ports.containerPort}
  - noted: *program
    unless: served
    paths: LASTING.PROBE.{grpc.port,httpGet.{path,port},tcpSocket.port}
  - {noted: *program, unless: plain-http, paths: LASTING.PROBE.httpGet.scheme}
  - {noted: *program, paths: "LASTING.PROBE.{grpc.service,httpGet.httpHeaders} LASTING.HOOK.httpGet"}
  - {noted: *program, unless: sleep, paths: "LASTING.{PROBE,HOOK}.exec.command"}
  - {noted: whether the registry admits the pod is not known, unless: extended, paths: imagePullSecrets}

- of: >-
    Pod Deployment ReplicaSet ReplicationController StatefulSet DaemonSet Job Service Ingress Namespace Node
    PersistentVolume PersistentVolumeClaim HorizontalPodAutoscaler PodDisruptionBudget LimitRange ResourceQuota
  rows:
  - {simulated: silent.yaml, objects: [added, deleted]}
- of: CronJob CustomResourceDefinition PriorityClass RuntimeClass ServiceAccount StorageClass
  rows:
  - {simulated: silent.yaml, objects: [added]}

- of: Deployment
  rows:
  - simulated: silent.yaml
    paths: minReadySeconds paused progressDeadlineSeconds replicas revisionHistoryLimit selector strategy
- of: ReplicaSet ReplicationController
  rows:
  - {simulated: silent.yaml, paths: minReadySeconds replicas selector}
- of: StatefulSet
  rows:
  - simulated: silent.yaml
    paths: >-
      minReadySeconds ordinals persistentVolumeClaimRetentionPolicy podManagementPolicy replicas revisionHistoryLimit
      selector serviceName updateStrategy.{type,rollingUpdate.partition}
      volumeClaimTemplates.{apiVersion,kind,metadata,status}
- of: DaemonSet
  rows:
  - {simulated: silent.yaml, paths: minReadySeconds revisionHistoryLimit selector updateStrategy}
- of: Job
  rows:
  - simulated: silent.yaml
    paths: >-
      backoffLimit backoffLimitPerIndex completionMode completions manualSelector maxFailedIndexes parallelism
      podFailurePolicy podReplacementPolicy selector successPolicy suspend ttlSecondsAfterFinished
  - {noted: *program, unless: raised, paths: activeDeadlineSeconds}
- of: CronJob
  rows:
  - {simulated: silent.yaml, paths: "{failed,successful}JobsHistoryLimit jobTemplate.metadata"}
  - noted: what depends on the times of its Jobs is not known
    paths: concurrencyPolicy schedule startingDeadlineSeconds suspend timeZone

- of: HorizontalPodAutoscaler
  rows:
  - {simulated: silent.yaml, paths: minReplicas scaleTargetRef}
  - {noted: &load the load that it will meet is not known, paths: behavior metrics}
  - {noted: *load, unless: raised, paths: maxReplicas}
- of: PodDisruptionBudget
  rows:
  - {simulated: silent.yaml, paths: maxUnavailable minAvailable selector unhealthyPodEvictionPolicy}
- of: PriorityClass
  rows:
  - simulated: engine/apiserver/src/admission/priority.rs engine/manifests/src/admission.rs
    paths: /{globalDefault,preemptionPolicy,value}
  - {harmless: it is for people, paths: /description}
- of: ResourceQuota
  rows:
  - {simulated: engine/controllers/src/resource_quota.rs, paths: hard}
- of: LimitRange
  rows:
  - simulated: engine/apiserver/src/admission/limit_ranger.rs
    paths: limits.{defaultRequest,max,maxLimitRequestRatio,min,type}
- of: Node
  rows:
  - {simulated: silent.yaml, paths: taints unschedulable}
- of: Namespace
  rows:
  - noted: a Gateway or a policy in other files may select it by that label
    unless: added
    paths: /metadata.labels[*]
  - {noted: *tools, in_new_objects: true, paths: "/metadata.labels[*inject*]"}
  - {harmless: the API server sets them, paths: "finalizers /metadata.labels[kubernetes.io/metadata.name]"}
  - harmless: they only cause warnings
    paths: /metadata.labels[pod-security.kubernetes.io/{audit,warn}*]
  - noted: it applies only to pods that are created later
    paths: /metadata.labels[pod-security.kubernetes.io/enforce*]

- of: ConfigMap Secret ServiceAccount
  rows:
  - {noted: &users whether anything else uses it is not known, unless: used, objects: [deleted]}
- of: ConfigMap Secret
  rows:
  - {noted: *users, unless: used, objects: [added]}
  - {noted: &readers whether its readers work with that is not simulated, paths: "/data[*]"}
  - {harmless: it only forbids later edits, paths: /immutable}
- of: ConfigMap
  rows:
  - {noted: *readers, paths: "/binaryData[*]"}
- of: Secret
  rows:
  - {noted: *readers, paths: "/stringData[*] /type"}
- of: ServiceAccount
  rows:
  - {noted: &rights whether a program needs the earlier rights is not known, paths: /automountServiceAccountToken}
- of: Role ClusterRole RoleBinding ClusterRoleBinding
  rows:
  - {harmless: RBAC only grants rights, objects: [added]}
  - {noted: *rights, objects: [deleted]}
- of: Role ClusterRole
  rows:
  - {noted: *rights, unless: extended, paths: /rules}
  - {noted: *rights, unless: added, paths: "/metadata.labels[*/aggregate-to-*]"}
- of: RoleBinding ClusterRoleBinding
  rows:
  - {noted: *rights, unless: extended, paths: /subjects}
  - {noted: *rights, paths: /roleRef}

- of: ResourceClaim ResourceClaimTemplate
  rows:
  - {simulated: silent.yaml, objects: [deleted]}
  - {noted: only saved or described devices show whether real ones meet it, objects: [added]}
- of: PersistentVolumeClaim
  rows:
  - {simulated: silent.yaml, paths: accessModes resources selector storageClassName volumeMode volumeName}
- of: PersistentVolume
  rows:
  - simulated: silent.yaml
    paths: accessModes capacity claimRef nodeAffinity persistentVolumeReclaimPolicy storageClassName volumeMode
- of: StorageClass
  rows:
  - {simulated: silent.yaml, paths: "/{allowVolumeExpansion,allowedTopologies,reclaimPolicy,volumeBindingMode}"}

- of: Service
  rows:
  - {simulated: silent.yaml, paths: "ports.{name,port,protocol,targetPort} selector"}
  - noted: &clients how its clients react is not known
    paths: >-
      clusterIP clusterIPs externalName externalTrafficPolicy internalTrafficPolicy ports.{appProtocol,nodePort}
      healthCheckNodePort publishNotReadyAddresses sessionAffinity sessionAffinityConfig type
- of: Ingress
  rows:
  - simulated: silent.yaml
    paths: rules.{host,http.paths.{path,pathType}} {defaultBackend,rules.http.paths.backend}.service
  - noted: whether a controller serves it is not known
    paths: ingressClassName /metadata.annotations[kubernetes.io/ingress.class]
- of: NetworkPolicy
  rows:
  - noted: &connections only the connections that the files show were tried
    objects: [added, deleted]
    paths: podSelector policyTypes
  - {noted: *connections, unless: extended, paths: egress ingress}
- of: HTTPRoute.gateway.networking.k8s.io GRPCRoute.gateway.networking.k8s.io
  rows:
  - simulated: >-
      engine/references/src/routes.rs engine/references/src/routes/rule.rs engine/references/src/routes/gateway.rs
    objects: [added, deleted]
    paths: hostnames parentRefs rules.{matches,backendRefs.{group,kind,name,namespace,port,weight}}
  - {harmless: it takes no part in routing, paths: rules.name}
- of: ReferenceGrant.gateway.networking.k8s.io
  rows:
  - {harmless: it only permits references, objects: [added]}
  - {noted: *users, unless: extended, paths: from to}

- of: CustomResourceDefinition
  rows:
  - {noted: whether the stored objects fit that is not known, paths: conversion group names scope versions}
  - harmless: stored objects are not validated again, and those of the change are validated
    paths: versions.{additionalPrinterColumns,deprecated,deprecationWarning,schema,selectableFields}
- of: MutatingWebhookConfiguration ValidatingWebhookConfiguration
  rows:
  - {noted: what its webhooks answer is not simulated, objects: [added, deleted], paths: /webhooks}
  - {harmless: charts generate it anew together with its certificate, paths: /webhooks.clientConfig.caBundle}

- of: >-
    {ServiceMonitor,PodMonitor,PrometheusRule,Probe,ScrapeConfig,AlertmanagerConfig}.monitoring.coreos.com
    VM{ServiceScrape,PodScrape,NodeScrape,Probe,Rule}.operator.victoriametrics.com PodLogs.monitoring.grafana.com
    Grafana{Dashboard,Datasource,Folder}.grafana.integreatly.org *.monitoring.googleapis.com *.telemetry.istio.io
    *.notification.toolkit.fluxcd.io
  rows:
  - {harmless: they only observe the cluster, objects: [added, deleted], paths: /}
- of: "*.kustomize.config.k8s.io *.image.toolkit.fluxcd.io HelmRepository.source.toolkit.fluxcd.io"
  rows:
  - {harmless: they act only through the manifests that are compared, objects: [added, deleted], paths: /}
