# Signs that a second pod is not just more of the same. A row too many only turns a patch into advice.

# Each pod has data of its own, also without a volume. A name counts as the last words of the first container's image.
data: [
  db, database,
  postgres, postgresql, postgis, pgvector, timescaledb, spilo, mysql, mariadb, percona, mssql, cockroach, cockroachdb,
  mongo, mongodb, mongodb-community, couchdb, couchbase, cassandra, scylla, neo4j, arangodb, clickhouse, influxdb,
  redis, redis-stack, valkey, keydb, dragonfly, memcached, hazelcast,
  rabbitmq, kafka, redpanda, nats, activemq, artemis, pulsar, mosquitto, emqx,
  etcd, zookeeper, consul, vault, openbao,
  elasticsearch, opensearch, solr, meilisearch, typesense, qdrant, weaviate, milvus,
  minio, registry, nexus3, gitea, jenkins, openldap, vaultwarden, n8n, mailhog,
  prometheus, alertmanager, pushgateway, grafana, loki, tempo, victoria-metrics, all-in-one, zipkin,
]
# Two pods would do the same work twice, or disagree, unless they elect a leader. A name counts as whole words between
# hyphens, in the name of the workload, its command, or the last part of an image.
singletons: [
  operator, controller, manager, scheduler, autoscaler, provisioner, migrator, reloader, external-dns,
  beat, celerybeat, cron, clock, singleton, master, primary, leader,
  exporter, state-metrics, dex,
]
