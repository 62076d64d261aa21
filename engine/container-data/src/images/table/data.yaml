# Databases, caches and queues. Their queries are not simulated, except Redis' commands.

# docker-library/redis 7.2/debian/Dockerfile, docker-entrypoint.sh.
- names: [redis, valkey]
  tags: "*alpine*"
  like: redis
  base: alpine
- names: [redis, valkey]
  languages: []
  base: debian
  version: "7.2.5"
  releases: ["7.2.5", "7.0.15", "6.2.14", "6.0.20", "5.0.14"]
  entrypoint: [docker-entrypoint.sh]
  command: [redis-server]
  folder: /data
  ports: [6379]
  env: ["REDIS_VERSION={version}", "REDIS_DOWNLOAD_URL=http://download.redis.io/releases/redis-{version}.tar.gz"]
  users: ["redis:x:999:999::/home/redis:/bin/sh"]
  owners: {/data: "999:999"}
  programs: {/usr/local/bin/redis-server: redis-server, /usr/local/bin/redis-cli: redis-cli}
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh: {program: redis-server, user: "999:999"}

# docker-library/postgres 18/trixie/Dockerfile, docker-entrypoint.sh.
- names: [postgres]
  tags: "*alpine*"
  like: postgres
  languages: [bash]
  base: alpine
- names: [postgres]
  languages: []
  base: debian
  version: "18.3"
  releases: ["18.3", "17.9", "16.13", "15.17", "14.22", "13.23", "12.22", "11.22", "10.23", "9.6.24"]
  entrypoint: [docker-entrypoint.sh]
  command: [postgres]
  stop: SIGINT
  ports: [5432]
  env:
    - LANG=en_US.utf8
    - "PG_MAJOR={major}"
    - "PG_VERSION={version}-1.pgdg13+1"
    - PGDATA=/var/lib/postgresql/data
  users: ["postgres:x:999:999::/var/lib/postgresql:/bin/bash"]
  owners: {/var/lib/postgresql: "999:999"}
  programs: {/usr/bin/pg_isready: pg_isready, /usr/bin/psql: psql}
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh:
      program: postgres
      user: "999:999"
      initialized: "{env:PGDATA}/PG_VERSION"
      needs:
        any: [POSTGRES_PASSWORD, POSTGRES_PASSWORD_FILE, POSTGRES_HOST_AUTH_METHOD]
        message: |
          Error: Database is uninitialized and superuser password is not specified.
                 You must specify POSTGRES_PASSWORD to a non-empty value for the
                 superuser. For example, "-e POSTGRES_PASSWORD=password" on "docker run".

                 You may also use "POSTGRES_HOST_AUTH_METHOD=trust" to allow all
                 connections without a password. This is *not* recommended.

                 See PostgreSQL documentation about "trust":
                 https://www.postgresql.org/docs/current/auth-trust.html
      text: |
        The files belonging to this database system will be owned by user "postgres".
        This user must also own the server process.

        fixing permissions on existing directory {env:PGDATA} ... ok
        creating subdirectories ... ok
        Success. You can now start the database server using:

            pg_ctl -D {env:PGDATA} -l logfile start


        PostgreSQL init process complete; ready for start up.

  services:
    /usr/lib/postgresql/bin/postgres: &postgres
      ports: [5432]
      ready: 1.5
      log:
        - text: "{time:%Y-%m-%d %H:%M:%S.%L UTC} [1] LOG:  starting PostgreSQL {version} on x86_64-pc-linux-gnu, 64-bit\n"
          errors: true
        - text: "{time:%Y-%m-%d %H:%M:%S.%L UTC} [1] LOG:  listening on IPv4 address \"0.0.0.0\", port 5432\n"
          errors: true
        - after: 1.5
          text: "{time:%Y-%m-%d %H:%M:%S.%L UTC} [1] LOG:  database system is ready to accept connections\n"
          errors: true
      exit: 0
      farewell: "{time:%Y-%m-%d %H:%M:%S.%L UTC} [1] LOG:  database system is shut down\n"
    /usr/local/bin/postgres: *postgres

# docker-library/mysql 9.7/Dockerfile.oracle, docker-entrypoint.sh.
- names: [mysql, percona]
  base: redhat
  version: "9.7.1"
  releases: ["9.7.1", "8.4.10", "8.0.46", "5.7.44", "5.6.51", "5.5.62"]
  entrypoint: [docker-entrypoint.sh]
  command: [mysqld]
  ports: [3306, 33060]
  env: ["MYSQL_MAJOR={major}", "MYSQL_VERSION={version}-1.el9"]
  users: ["mysql:x:999:999::/var/lib/mysql:/bin/bash"]
  owners: {/var/lib/mysql: "999:999"}
  programs: {/usr/bin/mysql: mysql, /usr/bin/mysqladmin: mysqladmin}
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh:
      program: mysqld
      user: "999:999"
      initialized: /var/lib/mysql/mysql.ibd
      needs:
        any: [MYSQL_ROOT_PASSWORD, MYSQL_ROOT_PASSWORD_FILE, MYSQL_ALLOW_EMPTY_PASSWORD, MYSQL_RANDOM_ROOT_PASSWORD]
        message: |
          {time:%Y-%m-%d %H:%M:%S+00:00} [ERROR] [Entrypoint]: Database is uninitialized and password option is not specified
              You need to specify one of the following as an environment variable:
              - MYSQL_ROOT_PASSWORD
              - MYSQL_ALLOW_EMPTY_PASSWORD
              - MYSQL_RANDOM_ROOT_PASSWORD
      text: |
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: Entrypoint script for MySQL Server {version}-1.el9 started.
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: Switching to dedicated user 'mysql'
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: Initializing database files
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: Database files initialized
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: MySQL init process done. Ready for start up.
  services:
    /usr/sbin/mysqld:
      ports: [3306, 33060]
      ready: 6
      log:
        - after: 6
          text: "{time:%Y-%m-%dT%H:%M:%S.%L000Z} 0 [System] [MY-010931] [Server] /usr/sbin/mysqld: ready for connections. Version: '{version}'  socket: '/var/run/mysqld/mysqld.sock'  port: 3306  MySQL Community Server - GPL.\n"
          errors: true
      exit: 0
      farewell: "{time:%Y-%m-%dT%H:%M:%S.%L000Z} 0 [System] [MY-013172] [Server] Received SHUTDOWN from user <via user signal>. Shutting down mysqld (Version: {version}).\n"

# MariaDB/mariadb-docker 11.8/Dockerfile, docker-entrypoint.sh.
- names: [mariadb]
  base: ubuntu
  version: "11.8.6"
  releases: ["11.8.6", "11.4.10", "10.11.16", "10.6.25", "10.5.29", "10.4.34", "10.3.39"]
  entrypoint: [docker-entrypoint.sh]
  command: [mariadbd]
  ports: [3306]
  env: ["MARIADB_VERSION=1:{version}+maria~ubu2404", LANG=C.UTF-8]
  users: ["mysql:x:999:999::/home/mysql:/bin/sh"]
  owners: {/var/lib/mysql: "999:999"}
  programs: {/usr/bin/mysql: mysql, /usr/bin/mariadb: mysql, /usr/bin/mysqladmin: mysqladmin, /usr/bin/mariadb-admin: mysqladmin}
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh:
      program: mariadbd
      user: "999:999"
      initialized: /var/lib/mysql/ibdata1
      needs:
        any: [MARIADB_ROOT_PASSWORD, MARIADB_ROOT_PASSWORD_FILE, MYSQL_ROOT_PASSWORD, MYSQL_ROOT_PASSWORD_FILE, MARIADB_ROOT_PASSWORD_HASH, MARIADB_ROOT_PASSWORD_HASH_FILE, MYSQL_RANDOM_ROOT_PASSWORD, MARIADB_ALLOW_EMPTY_ROOT_PASSWORD, MYSQL_ALLOW_EMPTY_PASSWORD, MARIADB_RANDOM_ROOT_PASSWORD]
        message: "{time:%Y-%m-%d %H:%M:%S+00:00} [ERROR] [Entrypoint]: Database is uninitialized and password option is not specified\n\tYou need to specify one of MARIADB_ROOT_PASSWORD, MARIADB_ROOT_PASSWORD_HASH, MARIADB_ALLOW_EMPTY_ROOT_PASSWORD and MARIADB_RANDOM_ROOT_PASSWORD\n"
      text: |
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: Initializing database files
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: Database files initialized
        {time:%Y-%m-%d %H:%M:%S+00:00} [Note] [Entrypoint]: MariaDB init process done. Ready for start up.
  services:
    /usr/sbin/mariadbd:
      ports: [3306]
      ready: 4
      log:
        - after: 4
          text: "{time:%Y-%m-%d %H:%M:%S} 0 [Note] mariadbd: ready for connections.\nVersion: '{version}-MariaDB-ubu2404'  socket: '/run/mysqld/mysqld.sock'  port: 3306  mariadb.org binary distribution\n"
          errors: true
      exit: 0
      farewell: "{time:%Y-%m-%d %H:%M:%S} 0 [Note] mariadbd: Shutdown complete\n"

# docker-library/mongo 8.0/Dockerfile.
- names: [mongo]
  base: ubuntu
  version: "8.0.26"
  releases: ["8.0.26", "7.0.31", "6.0.27", "5.0.32", "4.4.30"]
  entrypoint: [docker-entrypoint.sh]
  command: [mongod]
  ports: [27017]
  env: ["MONGO_MAJOR={major}.0", "MONGO_VERSION={version}", HOME=/data/db, GLIBC_TUNABLES=glibc.pthread.rseq=0]
  users: ["mongodb:x:999:999::/data/db:/bin/sh"]
  owners: {/data/db: "999:999", /data/configdb: "999:999"}
  programs: {/usr/bin/mongosh: mongosh}
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh: {program: mongod, user: "999:999"}
  services:
    /usr/bin/mongod:
      ports: [27017]
      ready: 1.2
      log:
        - after: 1.2
          text: "{\"t\":{\"$date\":\"{time:%Y-%m-%dT%H:%M:%S.%L+00:00}\"},\"s\":\"I\",  \"c\":\"NETWORK\",  \"id\":23016,   \"ctx\":\"listener\",\"msg\":\"Waiting for connections\",\"attr\":{\"port\":27017,\"ssl\":\"off\"}}\n"
      pages: [{text: "It looks like you are trying to access MongoDB over HTTP on the native driver port.\r\n"}]
      exit: 0

# docker-library/memcached 1/debian/Dockerfile.
- names: [memcached]
  languages: []
  base: debian
  version: "1.6.45"
  entrypoint: [docker-entrypoint.sh]
  command: [memcached]
  user: "11211"
  ports: [11211]
  env: ["MEMCACHED_VERSION={version}"]
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh: {program: memcached}
  services:
    /usr/local/bin/memcached: {ports: [11211], ready: 0.02, exit: 0}

# docker-library/rabbitmq 4.3/ubuntu/Dockerfile, management/Dockerfile.
- names: [rabbitmq]
  base: ubuntu
  version: "4.3.2"
  releases: ["4.3.2", "4.2.6", "4.1.8", "4.0.9", "3.13.7", "3.12.14"]
  entrypoint: [docker-entrypoint.sh]
  command: [rabbitmq-server]
  ports: [4369, 5671, 5672, 15691, 15692, 25672]
  env:
    - PATH=/opt/rabbitmq/sbin:/opt/erlang/bin:/opt/openssl/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    - RABBITMQ_DATA_DIR=/var/lib/rabbitmq
    - "RABBITMQ_VERSION={version}"
    - HOME=/var/lib/rabbitmq
    - LANG=C.UTF-8
  users: ["rabbitmq:x:999:999::/var/lib/rabbitmq:/bin/sh"]
  entrypoints:
    /usr/local/bin/docker-entrypoint.sh: {program: rabbitmq-server, user: "999:999"}
  services:
    /opt/rabbitmq/sbin/rabbitmq-server:
      ports: [5672, 15672, 15692, 25672]
      ready: 8
      log:
        - text: "\n  ##  ##      RabbitMQ {version}\n  ##  ##\n  ##########  Copyright (c) 2007-2026 Broadcom Inc and/or its subsidiaries\n  ######  ##\n  ##########  Licensed under the MPL 2.0. Website: https://rabbitmq.com\n\n  Starting broker...\n"
        - after: 8
          text: "{time:%Y-%m-%d %H:%M:%S.%L000+00:00} [info] <0.9.0> Server startup complete; 4 plugins started.\n"
      pages: [{kind: text/html, text: "<!DOCTYPE html>\n<html>\n  <head>\n    <title>RabbitMQ Management</title>\n  </head>\n</html>\n"}]
      exit: 0

# etcd-io/etcd Dockerfile, server/etcdmain. The cluster's own etcd is the host's.
- names: [etcd, etcd-development/etcd]
  version: "3.6.6"
  command: [/usr/local/bin/etcd]
  ports: [2379, 2380]
  programs: {/usr/local/bin/etcdctl: etcdctl, /usr/local/bin/etcdutl: etcdutl}
  services:
    /usr/local/bin/etcd: &etcd
      ports: [2379, 2380]
      ready: 0.5
      health: true
      log:
        - after: 0.5
          text: "{\"level\":\"info\",\"ts\":\"{time:%Y-%m-%dT%H:%M:%S.%L000Z}\",\"caller\":\"embed/serve.go:124\",\"msg\":\"ready to serve client requests\"}\n"
          errors: true
      pages:
        - {path: /health, kind: application/json, text: '{"health":"true","reason":""}'}
        - {path: /version, kind: application/json, text: '{"etcdserver":"{version}","etcdcluster":"3.6.0"}'}
      exit: 0
    /usr/local/bin/etcd-server: *etcd
