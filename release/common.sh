# shellcheck shell=bash
# Shared by ./ensemble, images/build and release/build, which define `fail` and `checkout` (the root of the repository).
# Must work with bash 3.2 and BSD tools, which is what macOS has.

# The module whose jars are the class path of the server's program, and the class whose run fills its AOT cache.
server_module=server/devtools
training_class=dev.ensemble.server.tool.Training

# JDK modules in the Java runtimes. `jdeps` over all jars also names java.desktop and java.sql, for classes of Micrometer
# (databases, Log4j) and Jackson (java.beans, java.sql types) that are never loaded without them.
# jdk.management: process metrics. jdk.unsupported: Netty's and Protobuf's Unsafe. jdk.jfr: Netty's events.
# jdk.security.jgss: SASL's mechanism GSSAPI. jdk.naming.dns: the SRV records of KDCs; the C library resolves all other names.
modules_server=java.base,java.logging,java.management,java.naming,java.net.http,java.security.jgss,java.security.sasl,java.xml,jdk.jfr,jdk.management,jdk.naming.dns,jdk.security.auth,jdk.security.jgss,jdk.unsupported
modules_operator=java.base,java.compiler,java.logging,java.management,java.naming,java.net.http,java.xml,jdk.httpserver,jdk.management,jdk.unsupported

project_version() { sed -n 's:^  <version>\(.*\)</version>$:\1:p' "$checkout/pom.xml" | head -n 1; }

# Prints the options in the given options files, one a line.
options_in() { cat "$@" | grep -v '^#'; }

# Prints the architecture of this machine, as images and Debian name it.
host_architecture() {
    case $(uname -m) in
        x86_64 | amd64) echo amd64 ;;
        aarch64 | arm64) echo arm64 ;;
        *) uname -m ;;
    esac
}

# Whether $1 is the home of a JDK 25. Reading its file `release` starts no process.
is_jdk25() {
    [ -x "$1/bin/java" ] && [ -x "$1/bin/javac" ] && [ -r "$1/release" ] || return 1
    local line
    while IFS= read -r line; do
        case $line in
            'JAVA_VERSION="25"'* | 'JAVA_VERSION="25.'*) return 0 ;;
        esac
    done <"$1/release"
    return 1
}

# Whether a runtime linked from the JDK in $1 runs on other Linux distributions. A distribution's own JDK needs that
# distribution's zlib and C library.
is_portable() { [ -x "$1/bin/jlink" ] && ! grep -qs 'libz[.]so' "$1/lib/libjli.so"; }

# Sets $jdk to the first JDK 25 that passes the optional test named by $1.
find_jdk() {
    local candidate path link
    path=$(command -v java) || path=
    while [ -L "$path" ]; do
        link=$(readlink "$path")
        case $link in
            /*) path=$link ;;
            *) path=${path%/*}/$link ;;
        esac
    done
    for candidate in "${JAVA_HOME:-}" "${path%/bin/java}" \
        /usr/lib/jvm/* /usr/java/* /usr/local/openjdk* /opt/*jdk* /opt/*java* /opt/java/* \
        "${HOME:-/root}"/.sdkman/candidates/java/* "${HOME:-/root}"/.jdks/* \
        /Library/Java/JavaVirtualMachines/*/Contents/Home \
        "${HOME:-/root}"/Library/Java/JavaVirtualMachines/*/Contents/Home \
        /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
        /usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home; do
        if [ -n "$candidate" ] && is_jdk25 "$candidate" && "${1:-true}" "$candidate"; then
            jdk=$candidate
            return 0
        fi
    done
    fail "no JDK 25 found${1:+ that has jlink and runs on any distribution, such as Temurin}. Searched JAVA_HOME \
(${JAVA_HOME:-not set}), the java in PATH ($(command -v java || echo none)), /usr/lib/jvm, /usr/java, /opt, ~/.sdkman, ~/.jdks \
and /Library/Java. Install one, or set JAVA_HOME to its directory."
}

# Runs Maven in the checkout with its output in the file $1.
run_maven() {
    local log=$1
    shift
    command -v mvn >/dev/null || fail "Maven (mvn) is not in PATH. Install Maven 3.8 or later."
    (cd "$checkout" && JAVA25_HOME=$jdk mvn -B -ntp "$@") >"$log" 2>&1 </dev/null || {
        grep -E '^\[ERROR\]' "$log" | head -n 20 >&2
        fail "Maven failed; its output is in $log"
    }
}

# Prints the directory in which `mvn -Plauncher package` leaves the jars of a program: server, operator or cli.
jars_of() {
    case $1 in
        server) echo "$checkout/$server_module/target/launcher/app/lib" ;;
        *) echo "$checkout/$1/target/launcher/app/lib" ;;
    esac
}

# Creates in $1 the layout that release/ensemble runs from, without the Java runtime and the native libraries.
lay_out_programs() {
    local root=$1 program
    mkdir -p "$root/bin" "$root/lib/app" || return
    cp "$checkout/release/ensemble" "$checkout/kubectl-ensemble" "$root/bin/" || return
    cp "$checkout"/release/*.options "$checkout/server/member.options" "$root/lib/" || return
    for program in server cli; do
        (cd "$(jars_of $program)" && printf '%s\n' *.jar) >"$root/lib/$program.jars" || return
        cp "$(jars_of $program)"/*.jar "$root/lib/app/" || return
    done
}

# Unpacks the Linux libraries of RocksDB and Netty. Unless they are in java.library.path, every start unpacks them again, into
# a directory that must be writable.
unpack_native() { # directory of jars, target directory, architecture
    local rocksdb=linux64 netty=x86_64
    [ "$3" = amd64 ] || rocksdb=linux-aarch64 netty=aarch_64
    mkdir -p "$2"
    (cd "$2" && "$jdk/bin/jar" --extract --file "$1"/rocksdbjni-*.jar "librocksdbjni-$rocksdb.so" &&
        "$jdk/bin/jar" --extract --file "$1"/netty-transport-native-epoll-*-linux-$netty.jar META-INF/native &&
        mv META-INF/native/*.so . && rm -r META-INF)
}

# Removes the native libraries from the jars in $1, after unpack_native. RocksDB's jar has them for fifteen platforms.
strip_native() {
    local jar classes=$1/classes
    jar=$(echo "$1"/rocksdbjni-*.jar)
    mkdir "$classes"
    (cd "$classes" && "$jdk/bin/jar" --extract --file "$jar" && rm -rf librocksdbjni-* META-INF)
    rm "$jar" "$1"/netty-transport-native-epoll-*.jar
    "$jdk/bin/jar" --create --file "$jar" --date=1980-01-01T00:00:02Z -C "$classes" .
    rm -rf "$classes"
}

# Creates the AOT caches of a layout: the classes as they are after a short run, so that a start takes a third of the time. The JVM
# accepts them in another directory too, as long as names, sizes and times of the jars are the same.
train_programs() { # layout, java, log file
    : >"$3"
    train "$1/lib" "$2" server member "$training_class" >>"$3" 2>&1 &&
        train "$1/lib" "$2" cli short dev.ensemble.cli.Main status --help >>"$3" 2>&1
}
train() { # lib directory, java, program, options file, main class and arguments
    local lib=$1 java=$2 program=$3 options=$4 path='' jar
    shift 4
    while read -r jar; do path=$path${path:+:}$lib/app/$jar; done <"$lib/$program.jars"
    # A command of the training may fail on a busy machine; the cache then lacks only what that command would have loaded.
    "$java" "@$lib/common.options" "@$lib/$options.options" "-Djava.library.path=$lib/native" \
        "-XX:AOTCacheOutput=$lib/$program.aot" -cp "$path" "$@" </dev/null || true
    rm -f "$lib/$program.aot.config"
    [ -f "$lib/$program.aot" ]
}
