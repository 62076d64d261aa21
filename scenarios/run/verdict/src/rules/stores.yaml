# Programs whose pods each have data of their own, also without a volume.
#
# `programs` are the last words of an image's name. `folders` are where the makers' and Bitnami's images keep the data.
# `settings` are the variables and flags that name another folder. A program gets `folders` only if they always have the
# only copy of its data, because wavetank says that this data is lost. `stateless_commands` are other programs in the
# same image that have no data.

- programs: [postgres, postgresql, postgis, pgvector, timescaledb, spilo]
  folders: [/var/lib/postgresql/data, /var/lib/postgresql/18/docker, /bitnami/postgresql, /home/postgres/pgdata]
  settings: [PGDATA]
- programs: [mysql, mariadb, percona]
  folders: [/var/lib/mysql, /bitnami/mysql, /bitnami/mariadb]
  settings: [--datadir]
- {programs: [mssql], folders: [/var/opt/mssql/data], settings: [MSSQL_DATA_DIR]}
- {programs: [cockroach, cockroachdb], folders: [/cockroach/cockroach-data]}
- programs: [mongo, mongodb, mongodb-community]
  folders: [/data/db, /bitnami/mongodb]
  settings: [--dbpath]
  stateless_commands: [mongos]
- {programs: [couchdb], folders: [/opt/couchdb/data]}
- {programs: [couchbase], folders: [/opt/couchbase/var]}
- {programs: [cassandra, scylla], folders: [/var/lib/cassandra, /bitnami/cassandra, /var/lib/scylla]}
- {programs: [clickhouse], folders: [/var/lib/clickhouse, /bitnami/clickhouse]}
- {programs: [rabbitmq], folders: [/var/lib/rabbitmq/mnesia, /bitnami/rabbitmq/mnesia], settings: [RABBITMQ_MNESIA_BASE]}
- {programs: [etcd], folders: [/var/lib/etcd, /bitnami/etcd], settings: [ETCD_DATA_DIR, --data-dir]}
- {programs: [zookeeper], folders: [/data, /var/lib/zookeeper/data, /bitnami/zookeeper], settings: [ZOO_DATA_DIR]}
- {programs: [meilisearch], folders: [/meili_data], settings: [MEILI_DB_PATH]}
- {programs: [typesense], settings: [TYPESENSE_DATA_DIR, --data-dir]}
- {programs: [qdrant], folders: [/qdrant/storage]}
- {programs: [weaviate], folders: [/var/lib/weaviate], settings: [PERSISTENCE_DATA_PATH]}
- {programs: [neo4j], folders: [/data]}
- {programs: [openldap], folders: [/var/lib/ldap, /bitnami/openldap]}

# A team's own image of a database, such as `orders-db`.
- programs: [db, database]
  folders: [/var/lib/postgresql/data, /var/lib/postgresql/18/docker, /var/lib/mysql, /data/db]
  settings: [PGDATA]

# The data of these is often meant to go, so its loss gets a remark and no finding.
- programs: [redis, redis-stack, valkey, keydb, dragonfly, memcached]
  folders: [/data, /bitnami/redis/data, /bitnami/valkey/data]
  settings: [--dir]
  is_cache: true

# These may have their data elsewhere, so wavetank says nothing about its loss. By default, two pods would disagree.
- programs: [
    kafka, redpanda, nats, activemq, artemis, mosquitto, emqx, hazelcast, elasticsearch, opensearch, solr, influxdb,
    minio, consul, vault, openbao, gitea, vaultwarden, nexus3, jenkins, n8n, mailhog, prometheus, alertmanager,
    pushgateway, victoria-metrics, grafana, all-in-one, zipkin,
  ]
