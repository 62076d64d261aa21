# The keys are described in all/mutations.rs.

regressions:
- name: no startup probe
  file: base/api.yaml
  replace: ['startupProbe:', '# startupProbe:']
  cause: ['api', 'liveness']
- name: short startup probe
  file: base/api.yaml
  replace: ['failureThreshold: 12', 'failureThreshold: 2']
  cause: ['api', 'startup']
- name: no liveness probe
  file: base/api.yaml
  replace: ['livenessProbe:', '# livenessProbe:']
  cause: ['api', 'liveness']
- name: hook that does not wait
  file: base/api.yaml
  replace: ['seconds: 5', 'seconds: 0']
  cause: ['api', 'preStop|stopped']
- name: failing postStart hook
  file: base/db.yaml
  replace: ['readinessProbe:', "lifecycle: {postStart: {exec: {command: [sh, -c, exit 1]}}}\n        readinessProbe:"]
  cause: ['db', 'PostStart']
- name: one replica
  file: base/api.yaml
  replace: ['replicas: 3', 'replicas: 1']
  cause: ['api', 'replica|desired|of 1']
- name: budget of zero
  file: base/api.yaml
  replace: ['maxUnavailable: 1', 'maxUnavailable: 0']
  cause: ['api', 'budget']
- name: typo in a mounted ConfigMap
  file: base/api.yaml
  replace: ['api-settings', 'api-setings']
  cause: ['api-setings', 'not found']
- name: typo in a Secret
  file: base/db.yaml
  replace: ['db-login', 'db-logon']
  cause: ['db-logon', 'assumed Secrets']
- name: typo in the Secret of a CronJob
  file: base/jobs.yaml
  replace: ['db-login', 'db-logon']
  cause: ['db-logon', 'assumed Secrets']
- name: database without a password
  file: base/db.yaml
  replace: ['POSTGRES_PASSWORD', 'POSTGRES_PASS']
  cause: ['db', 'exit|CrashLoop']
- name: selector of a headless Service
  file: base/db.yaml
  replace: ['None, selector: {app: db}', 'None, selector: {app: postgres}']
  cause: ['db-peers', 'app=postgres']
- name: policy with a wrong port
  file: deploy/policies.yaml
  replace: ['5432', '5433']
  cause: ['db', 'NetworkPolicy']
- name: policy for a wrong namespace
  file: deploy/policies.yaml
  replace: ['gateway', 'gateways']
  cause: ['api', 'NetworkPolicy']
- name: policy that protects nothing
  file: deploy/policies.yaml
  replace: ['{app: api}', '{app: apis}']
  cause: ['api', 'NetworkPolicy']
- name: policy that forgets DNS
  file: deploy/policies.yaml
  replace: ['protocol: UDP', 'protocol: TCP']
  cause: ['api', 'DNS|NetworkPolicy']
- name: quota without room for a surge
  file: deploy/policies.yaml
  replace: ['pods: 20', 'pods: 4']
  cause: ['quota']
- name: wrong port in an Ingress
  file: base/api.yaml
  replace: ['number: 80', 'number: 8000']
  cause: ['api', '8000']

harmless:
- name: another seed
  flags: --seed 4
- name: another profile
  flags: --profile production
- name: a slow disk and another seed
  flags: --profile slow-disk --seed 5
- name: order of resources
  file: base/kustomization.yaml
  replace: ['api.yaml, db.yaml, jobs.yaml', 'jobs.yaml, db.yaml, api.yaml']
- name: label on everything
  file: deploy/kustomization.yaml
  replace: ['namespace: ledger', "namespace: ledger\nlabels: [{pairs: {team: money}, includeTemplates: true}]"]
- name: new tag
  file: deploy/kustomization.yaml
  replace: ['3.1', '3.2']
- name: new tag of the database
  file: base/db.yaml
  replace: ['16.3', '16.4']
- name: another generated ConfigMap
  file: deploy/kustomization.yaml
  replace: ['LOG=info', 'LOG=debug']
- name: unrelated ServiceAccount
  file: deploy/policies.yaml
  append: |
    apiVersion: v1
    kind: ServiceAccount
    metadata: {name: auditor}
- name: larger volume
  file: base/db.yaml
  replace: ['5Gi', '10Gi']
- name: another schedule
  file: base/jobs.yaml
  replace: ['*/2', '*/3']
