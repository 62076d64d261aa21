# Distributions, interpreters, and images for trying things out.

# docker-library/busybox latest-1/glibc/Dockerfile. Up to 1.28 `nslookup` prints its answer in another way.
- names: [busybox, busyboxplus]
  tags: "1.2[0-8]* 1.2[0-8] curl"
  like: busybox
  programs: {/bin/nslookup: nslookup-1.28, /usr/bin/curl: curl}
- names: [registry.k8s.io/busybox, google-containers/busybox, google_containers/busybox]
  like: busybox
  programs: {/bin/nslookup: nslookup-1.28}
- names: [busybox]
  complete: true
  base: busybox
  version: "1.37.0"
  command: [sh]

# alpinelinux/docker-alpine Dockerfile.
- names: [alpine]
  complete: true
  base: alpine
  version: "3.23.0"
  command: [/bin/sh]

# docker-library/bash latest/Dockerfile.
- names: [bash]
  base: alpine
  version: "5.3"
  entrypoint: [docker-entrypoint.sh]
  command: [bash]
  env: ["_BASH_VERSION={version}"]
  programs: {/usr/local/bin/bash: bash}
  entrypoints: {/usr/local/bin/docker-entrypoint.sh: {program: bash}}

# debuerreotype/docker-debian-artifacts, docker-library/ubuntu.
- names: [debian]
  complete: true
  base: debian
  command: [bash]
- names: [ubuntu]
  complete: true
  base: ubuntu
  command: [/bin/bash]
# In most of their versions, the package manager is written in Python.
- names: [almalinux, amazonlinux, centos, fedora, oraclelinux, rockylinux]
  complete: true
  languages: [python]
  base: redhat
  command: [/bin/bash]
# archlinux/archlinux-docker Dockerfile.template. Its GNU tools are like those of the base.
- names: [archlinux]
  base: redhat
  command: [/usr/bin/bash]
  files:
    /etc/os-release: "NAME=\"Arch Linux\"\nPRETTY_NAME=\"Arch Linux\"\nID=arch\nBUILD_ID=rolling\n"
  programs: {/usr/bin/curl: curl, /usr/bin/ping: ping, /usr/bin/ip: ip, /usr/bin/ps: ps, /usr/bin/dnf: "", /usr/bin/yum: ""}

# docker-library/python 3.14/trixie/Dockerfile. The full image builds on buildpack-deps, which brings curl and wget.
- names: [python]
  tags: "*alpine*"
  like: python
  base: alpine
  programs: &slim {/usr/bin/curl: "", /usr/bin/wget: "", /usr/bin/git: "", /usr/bin/ps: "", /usr/bin/top: "", /usr/bin/free: "", /usr/bin/uptime: ""}
- names: [python]
  tags: "*slim*"
  like: python
  programs: *slim
- names: [python]
  languages: []
  base: debian
  version: "3.14.6"
  releases: ["3.14.6", "3.13.13", "3.12.13", "3.11.15", "3.10.20", "3.9.25", "3.8.20", "3.7.17", "2.7.18"]
  command: [python3]
  env: [PATH=/usr/local/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin, "PYTHON_VERSION={version}"]
  programs: {/usr/local/bin/python3: python, /usr/local/bin/python: python, /usr/local/bin/pip: pip, /usr/bin/curl: curl, /usr/bin/wget: wget, /usr/bin/git: git, /usr/bin/ps: ps, /usr/bin/top: top, /usr/bin/free: free, /usr/bin/uptime: uptime}

# nodejs/docker-node 24/trixie/Dockerfile, docker-entrypoint.sh. The full image has the Python of buildpack-deps' mercurial.
- names: [node]
  tags: "*alpine*"
  languages: []
  like: node
  base: alpine
  programs: *slim
- names: [node]
  tags: "*slim*"
  languages: []
  like: node
  programs: *slim
- names: [node]
  languages: [python]
  base: debian
  version: "24.19.0"
  releases: ["26.7.0", "25.9.0", "24.19.0", "23.11.1", "22.23.2", "21.7.3", "20.20.2", "18.20.8", "16.20.2", "14.21.3", "12.22.12", "10.24.1", "8.17.0"]
  entrypoint: [docker-entrypoint.sh]
  command: [node]
  env: ["NODE_VERSION={version}", YARN_VERSION=1.22.22]
  users: ["node:x:1000:1000::/home/node:/bin/bash"]
  programs: {/usr/local/bin/node: node, /usr/local/bin/npm: npm, /usr/bin/curl: curl, /usr/bin/wget: wget, /usr/bin/git: git, /usr/bin/ps: ps, /usr/bin/top: top, /usr/bin/free: free, /usr/bin/uptime: uptime}
  entrypoints: {/usr/local/bin/docker-entrypoint.sh: {program: node}}

# perl/docker-perl 5.040.001-main/Dockerfile.
- names: [perl]
  base: debian
  version: "5.40.1"
  command: [perl5.40.1, -de0]
  programs: {/usr/local/bin/perl: perl, /usr/local/bin/perl5.40.1: perl}
# docker-library/golang Dockerfile-linux.template, which builds on buildpack-deps' scm variant or on Alpine.
- names: [golang]
  tags: "*alpine*"
  languages: [go]
  base: alpine
  command: [sh]
- names: [golang]
  languages: [go, python]
  base: debian
  command: [bash]
- names: [openjdk, eclipse-temurin, php, ruby]
  tags: "*alpine*"
  base: alpine
  command: [sh]
- names: [openjdk, eclipse-temurin, php, ruby]
  base: debian
  command: [bash]

# curl/curl-container Dockerfile.
- names: [curlimages/curl, curl]
  languages: []
  base: alpine
  version: "8.14.1"
  entrypoint: [/entrypoint.sh]
  command: [curl]
  user: "100:101"
  folder: /home/curl_user
  env: [CURL_CA_BUNDLE=/cacert.pem]
  users: ["curl_user:x:100:101:Linux User,,,:/home/curl_user:/sbin/nologin"]
  programs: {/usr/bin/curl: curl}
  entrypoints: {/entrypoint.sh: {program: curl, completes: true}}

# nicolaka/netshoot Dockerfile; kubernetes test/images/jessie-dnsutils.
- names: [netshoot, dnsutils, jessie-dnsutils]
  base: debian
  command: [/bin/bash]
  programs:
    /usr/bin/curl: curl
    /usr/bin/dig: dig
    /usr/bin/host: host
    /usr/bin/nslookup: nslookup
    /usr/bin/wget: wget
    /usr/bin/nc: nc
    /usr/bin/ping: ping
    /usr/bin/ip: ip
    /usr/bin/ss: ss
    /usr/bin/netstat: netstat
    /usr/bin/ifconfig: ifconfig
    /usr/bin/ps: ps
    /usr/bin/top: top

# wbitt/Network-MultiTool Dockerfile, entrypoint.sh.
- names: [network-multitool]
  like: netshoot
  base: alpine
  command: [/usr/sbin/nginx, -g, "daemon off;"]
  ports: [80, 443]
  programs: {/bin/bash: bash, /usr/bin/jq: jq, /usr/bin/openssl: openssl}
  services:
    /usr/sbin/nginx:
      ports: [80, 443]
      port: HTTP_PORT
      pages: [{path: /, kind: text/html, text: "WBITT Network MultiTool (with NGINX) - {hostname} - {address}\n"}]
      exit: 0

# Images whose entry point is a load generator.
- names: [williamyeh/hey]
  entrypoint: [/hey]
  programs: {/hey: hey}
- names: [jordi/ab]
  base: alpine
  entrypoint: [ab]
  programs: {/usr/bin/ab: ab}

# bitnami/containers bitnami/kubectl Dockerfile.
- names: [bitnami/kubectl, bitnamilegacy/kubectl]
  base: debian
  entrypoint: [kubectl]
  command: [--help]
  user: "1001"
  programs: {/usr/local/bin/kubectl: kubectl, /usr/bin/curl: curl, /usr/bin/jq: jq}

# kubernetes build/pause/linux/pause.c.
- names: [pause]
  version: "3.10.1"
  entrypoint: [/pause]
  user: "65535:65535"
  programs: {/pause: pause}

# docker-library/hello-world hello.c.
- names: [hello-world]
  command: [/hello]
  programs: {/hello: hello-world}

# vish/stress main.go; polinux/stress Dockerfile.
- names: [vish/stress, stress]
  base: alpine
  entrypoint: [/stress]
  services:
    /stress: &stress {log: [{text: "stress: info: [1] dispatching hogs\n"}], exit: 2}
    /usr/local/bin/stress: *stress
