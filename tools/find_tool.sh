#!/usr/bin/env bash
# Prints the path of a tool that Debian 12 does not package in a usable version,
# after installing it into $TENURE_CACHE/tools if necessary:
#   tools/find_tool.sh helm3|helm4|actionlint|ruff|mypy|eslint|tsc|postgres18|node-pg|node-mysql2
#   tools/find_tool.sh kubernetes1.29|kubernetes1.30|kubernetes1.34   (its kube-apiserver)
#   tools/find_tool.sh shedlock|shedlock5   (shedlock-core.jar, with slf4j-api.jar beside it)
#   tools/find_tool.sh hikari     (HikariCP.jar, with the MySQL and MariaDB drivers beside it)
#   tools/find_tool.sh postgres13|...|postgres17|mysql8|mysql84|flyway|knex|supercronic
#   tools/find_tool.sh prisma7|prisma8
#   tools/find_tool.sh gcc-arm64   (for cmake/install_cross_compiler.sh)
# Helm and actionlint are taken from PATH if they are there. The other linters
# are always the pinned versions, because their rules change between releases.
set -euo pipefail
tool=${1:-}
cache=${TENURE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/tenure}/tools

case $tool in
  helm[34])
    [[ $(helm version --short 2>/dev/null) == v${tool#helm}.* ]] && command -v helm && exit
    ;;&
  helm3) installer=micromamba program=bin/helm packages=(kubernetes-helm=3.19.0) ;;
  helm4) installer=micromamba program=bin/helm packages=(kubernetes-helm=4.2.0) ;;
  actionlint)
    command -v actionlint && exit
    installer=micromamba program=bin/actionlint packages=(actionlint=1.7.12)
    ;;
  ruff | mypy) installer=python3 program=bin/$tool packages=(ruff==0.17.9 mypy==2.5.0) ;;
  eslint | tsc)
    installer=npm program=node_modules/.bin/$tool
    packages=(eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0
      typescript@7.1.2 @types/node@26.6.13)
    ;;
  postgres1[3-7]) installer=micromamba program=bin/postgres packages=("postgresql=${tool#postgres}") ;;
  mysql8) installer=micromamba program=bin/mysqld packages=(mysql-server=8.0) ;;
  mysql84) installer=micromamba program=bin/mysqld packages=(mysql-{server,client}"=8.4.2") ;;
  postgres18) installer=micromamba program=bin/postgres packages=(postgresql=18.6) ;;
  kubernetes1.29) installer=micromamba program=bin/kube-apiserver packages=(kubernetes-{server,client}"=1.29.4") ;;
  kubernetes1.30) installer=micromamba program=bin/kube-apiserver packages=(kubernetes-{server,client}"=1.30.3") ;;
  kubernetes1.34) installer=micromamba program=bin/kube-apiserver packages=(kubernetes-{server,client}"=1.34.3") ;;
  # Debian's node-pg can be installed only beside Debian's own Node.js.
  node-pg) installer=npm program=node_modules/pg packages=(pg@8.23.1) ;;
  node-mysql2) installer=npm program=node_modules/mysql2 packages=(mysql2@3.27.0) ;;
  prisma7) # with Drizzle, TypeORM and Vitest beside it
    installer=npm program=node_modules/prisma
    packages=({prisma,@prisma/client,@prisma/adapter-pg}@7.10.1 drizzle-orm@0.45.4 typeorm@1.1.4
      vitest@5.1.2 {pg,@types/pg}@8.23.1 @types/node@26.6.13)
    ;;
  prisma8)
    installer=npm program=node_modules/prisma
    packages=(prisma@8.0.2 @prisma/orm-postgres@8.0.1 {pg,@types/pg}@8.23.1 @types/node@26.6.13)
    ;;
  knex) # with Drizzle beside it
    installer=npm program=node_modules/knex
    packages=(knex@3.3.0 pg@8.23.1 dotenv@18.0.10 drizzle-orm@0.45.4 postgres@4.4.0)
    ;;
  shedlock)
    installer=mvn program=shedlock-core.jar
    packages=(net.javacrumbs.shedlock:shedlock-core:7.13.0 org.slf4j:slf4j-api:2.0.20)
    ;;
  shedlock5) # the oldest that clients/shedlock/README.md names
    installer=mvn program=shedlock-core.jar
    packages=(net.javacrumbs.shedlock:shedlock-core:5.16.0 org.slf4j:slf4j-api:2.0.20)
    ;;
  flyway)
    installer=mvn program=flyway-core.jar
    packages=(org.flywaydb:flyway-{core,mysql,database-postgresql}:13.15.0
      org.mariadb.jdbc:mariadb-java-client:4.0.0)
    ;;
  hikari)
    installer=mvn program=HikariCP.jar
    packages=(com.zaxxer:HikariCP:7.1.0 org.slf4j:slf4j-api:2.0.20
      com.mysql:mysql-connector-j:26.10.0 org.mariadb.jdbc:mariadb-java-client:4.0.0)
    ;;
  gcc-arm64)
    installer=micromamba program=bin/aarch64-conda-linux-gnu-gcc
    packages=(gxx_impl_linux-aarch64=15.2)
    ;;
  supercronic) installer=go program=supercronic packages=(github.com/aptible/supercronic@v0.2.49) ;;
  *)
    echo "find_tool.sh: expected helm3, helm4, actionlint, ruff, mypy, eslint, tsc," \
      "postgres13 to 18, mysql8, mysql84, flyway, knex, shedlock, shedlock5, hikari, node-pg," \
      "node-mysql2, prisma7, prisma8, gcc-arm64, supercronic" \
      "or kubernetes1.29, 1.30 or 1.34, found '$tool'" >&2
    exit 64
    ;;
esac

folder=$cache/$installer-$(sha256sum <<<"${packages[*]}" | cut -c1-12)
mkdir -p "$cache"
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/complete" ]; then
  if ! command -v "$installer" >/dev/null; then
    echo "find_tool.sh: $tool is missing, and installing ${packages[*]} needs" \
      "$installer; put $installer on PATH" >&2
    exit 69
  fi
  rm -rf "$folder"
  case $installer in
    micromamba)
      micromamba create -q -y -p "$folder" --override-channels -c conda-forge "${packages[@]}"
      ;;
    python3)
      python3 -m venv "$folder"
      "$folder/bin/pip" install -q --disable-pip-version-check "${packages[@]}"
      ;;
    npm) npm install --loglevel=error --no-audit --no-fund --prefix "$folder" "${packages[@]}" ;;
    # With the settings of tests/apiserver/build_binaries.sh, to share its build cache.
    go)
      CGO_ENABLED=0 GOBIN=$folder go install -trimpath -gcflags=all=-dwarf=false \
        -ldflags='-s -w' "${packages[@]}"
      ;;
    mvn)
      for package in "${packages[@]}"; do
        MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS:-}" mvn -q -B \
          --strict-checksums -Dmaven.repo.local="$cache/../maven" dependency:copy \
          -Dartifact="$package" -DoutputDirectory="$folder" -Dmdep.stripVersion
      done
      ;;
  esac >&2
  touch "$folder/complete"
fi
echo "$folder/$program"
