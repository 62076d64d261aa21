namespace: ledger
resources: [../base, policies.yaml]
images: [{name: images.acme.io/ledger, newTag: "3.1"}]
configMapGenerator: [{name: api-settings, literals: [LOG=info]}]
