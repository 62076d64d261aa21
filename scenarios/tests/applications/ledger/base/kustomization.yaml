resources: [api.yaml, db.yaml, jobs.yaml]
