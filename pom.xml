<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.ensemble</groupId>
  <artifactId>ensemble</artifactId>
  <version>0.1.0</version>
  <packaging>pom</packaging>
  <name>Ensemble</name>
  <description>A coordination service that speaks ZooKeeper's client protocol, and its Kubernetes operator</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <!-- Two at a time, in this order (.mvn/maven.config): `e2e` waits for a cluster most of the time, while `server` computes. -->
  <modules>
    <module>server</module>
    <module>server/devtools</module>
    <module>e2e</module>
    <module>operator</module>
    <module>cli</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.reporting.outputEncoding>UTF-8</project.reporting.outputEncoding>
    <maven.compiler.release>25</maven.compiler.release>

    <archunit.version>1.5.0</archunit.version>
    <aws.version>2.33.0</aws.version>
    <bouncycastle.version>1.82</bouncycastle.version>
    <curator.version>5.9.0</curator.version>
    <error-prone.version>2.50.0</error-prone.version>
    <fabric8.version>7.5.2</fabric8.version>
    <google-java-format.version>2.0.0</google-java-format.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jackson.version>2.20.0</jackson.version>
    <jline.version>3.30.6</jline.version>
    <jmh.version>1.37</jmh.version>
    <josdk.version>5.2.3</josdk.version>
    <jspecify.version>1.0.0</jspecify.version>
    <junit.version>5.14.4</junit.version>
    <logback.version>1.6.6</logback.version>
    <metrics-core.version>4.2.37</metrics-core.version>
    <micrometer.version>1.17.2</micrometer.version>
    <netty.version>4.2.20.Final</netty.version>
    <nullaway.version>0.14.3</nullaway.version>
    <picocli.version>4.7.7</picocli.version>
    <protobuf.version>4.36.2</protobuf.version>
    <rocksdb.version>11.8.1</rocksdb.version>
    <s3proxy.version>4.1.0</s3proxy.version>
    <slf4j.version>2.0.20</slf4j.version>
    <snappy.version>1.1.10.8</snappy.version>
    <spotbugs.version>4.9.8</spotbugs.version>
    <testcontainers.version>2.0.3</testcontainers.version>
    <zookeeper.version>3.9.5</zookeeper.version>

    <!-- The format check; the profile `format` turns it into the formatter. -->
    <format.mode>--dry-run</format.mode>
    <format.ok>0</format.ok>
    <format.skip>false</format.skip>
    <format.rewrites>false</format.rewrites>
    <format.checksums>${project.build.directory}/format-${google-java-format.version}.checksums</format.checksums>

    <maven.test.skip>false</maven.test.skip>

    <!-- The sources that Error Prone has checked in each module; see the profile `lint`. -->
    <lint.skip>false</lint.skip>
    <lint.checksums>${project.build.directory}/checked.checksums</lint.checksums>

    <!-- The optimising compiler would take half of the processor time of these tests, and most end before it pays. -->
    <test.jvm>--enable-native-access=ALL-UNNAMED -XX:+UseCompactObjectHeaders -XX:+UseSerialGC -XX:TieredStopAtLevel=1</test.jvm>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- First of all: other BOMs bring a JUnit of their own. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-client-bom</artifactId>
        <version>${fabric8.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-registry-prometheus</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <!-- The original, in tests only: as a client against our server, and as the server that ours is compared with. -->
      <dependency>
        <groupId>org.apache.zookeeper</groupId>
        <artifactId>zookeeper</artifactId>
        <version>${zookeeper.version}</version>
        <exclusions>
          <exclusion>
            <groupId>ch.qos.logback</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>netty-transport-native-epoll</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>netty-tcnative-boringssl-static</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-recipes</artifactId>
        <version>${curator.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-x-discovery</artifactId>
        <version>${curator.version}</version>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>s3</artifactId>
        <version>${aws.version}</version>
        <exclusions>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache-client</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>netty-nio-client</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>sts</artifactId>
        <version>${aws.version}</version>
        <exclusions>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache-client</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>netty-nio-client</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <!-- An S3 server for tests, with its store in memory, so without what it needs for those of others; its Jetty is in its jar. -->
      <dependency>
        <groupId>org.gaul</groupId>
        <artifactId>s3proxy</artifactId>
        <version>${s3proxy.version}</version>
        <exclusions>
          <exclusion>
            <groupId>args4j</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>ch.qos.logback</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>com.azure</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>com.github.openstack4j.core</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>com.github.openstack4j.core.connectors</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>com.google.cloud</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.grpc</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.opentelemetry</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.opentelemetry.semconv</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>io.prometheus</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.sshd</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.eclipse.jetty.ee10</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.3.1</version>
        </plugin>
        <plugin>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
        <plugin>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
        <plugin>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.9.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.4.2</version>
          <configuration>
            <skipIfEmpty>true</skipIfEmpty>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.6.4</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>3.10.2</version>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <!-- Its own process, of the toolchain's JDK, since -J arguments need one. -->
            <fork>true</fork>
            <showWarnings>true</showWarnings>
            <parameters>true</parameters>
            <proc>full</proc>
            <compilerArgs>
              <arg>-Xlint:all,-processing</arg>
              <arg>-Werror</arg>
              <arg>-XDcompilePolicy=simple</arg>
              <arg>--should-stop=ifError=FLOW</arg>
              <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:${lint.excluded} -Xep:ArrayRecordComponent:OFF -Xep:MissingSummary:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
              <!-- A compilation is too short to earn back what the optimising compiler costs. -->
              <arg>-J-XX:TieredStopAtLevel=1</arg>
              <arg>-J-XX:+UseSerialGC</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
              <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
              <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
              <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
            </compilerArgs>
            <annotationProcessorPaths>
              <path>
                <groupId>com.google.errorprone</groupId>
                <artifactId>error_prone_core</artifactId>
                <version>${error-prone.version}</version>
              </path>
              <path>
                <groupId>com.uber.nullaway</groupId>
                <artifactId>nullaway</artifactId>
                <version>${nullaway.version}</version>
              </path>
              <path>
                <groupId>info.picocli</groupId>
                <artifactId>picocli-codegen</artifactId>
                <version>${picocli.version}</version>
              </path>
            </annotationProcessorPaths>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.6.1</version>
          <configuration>
            <argLine>${test.jvm}</argLine>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.6.1</version>
          <configuration>
            <argLine>${test.jvm}</argLine>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-toolchains-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <goals>
              <goal>select-jdk-toolchain</goal>
            </goals>
            <configuration>
              <version>[25,26)</version>
              <!-- Also if Maven itself runs on such a JDK: without a toolchain, the format check would run the `java` of PATH. -->
              <useJdk>Never</useJdk>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>

      <!--
        Format: lists the files of all modules that differ from their last formatted version, then checks them in one process.
        target/format-*.checksums holds the checksums of formatted files; it is replaced only after a successful check.
      -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.1.0</version>
        <executions>
          <execution>
            <id>list-sources</id>
            <inherited>false</inherited>
            <phase>process-sources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <exportAntProperties>true</exportAntProperties>
              <target>
                <mkdir dir="${project.build.directory}"/>
                <delete file="${format.checksums}.new"/>
                <copy file="${format.checksums}" tofile="${format.checksums}.new" failonerror="false" quiet="true"/>
                <fileset id="java.sources" dir="${project.basedir}">
                  <include name="*/src/**/*.java" unless="${format.skip}"/>
                  <modified delayupdate="true">
                    <param name="cache.cachefile" value="${format.checksums}.new"/>
                  </modified>
                </fileset>
                <pathconvert property="java.list" refid="java.sources" pathsep="${line.separator}"/>
                <echo file="${project.build.directory}/format.args" encoding="UTF-8">${java.list}</echo>
                <condition property="format.unchanged">
                  <equals arg1="${java.list}" arg2=""/>
                </condition>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>keep-checksums</id>
            <inherited>false</inherited>
            <phase>generate-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${format.rewrites}</skip>
              <target>
                <move file="${format.checksums}.new" tofile="${format.checksums}" failonerror="false" quiet="true"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <inherited>false</inherited>
        <dependencies>
          <dependency>
            <groupId>com.google.googlejavaformat</groupId>
            <artifactId>google-java-format</artifactId>
            <version>${google-java-format.version}</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>format</id>
            <phase>process-sources</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${format.unchanged}</skip>
              <executable>java</executable>
              <includePluginDependencies>true</includePluginDependencies>
              <includeProjectDependencies>false</includeProjectDependencies>
              <successCodes>
                <successCode>0</successCode>
                <successCode>${format.ok}</successCode>
              </successCodes>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</argument>
                <argument>-classpath</argument>
                <classpath/>
                <argument>com.google.googlejavaformat.java.Main</argument>
                <argument>--aosp</argument>
                <argument>${format.mode}</argument>
                <argument>--set-exit-if-changed</argument>
                <argument>@${project.build.directory}/format.args</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- mvn -N -Pformat process-sources: formats every source file. -->
    <profile>
      <id>format</id>
      <properties>
        <format.mode>--replace</format.mode>
        <format.ok>1</format.ok>
        <format.rewrites>true</format.rewrites>
      </properties>
    </profile>
    <!--
      In modules with sources: Error Prone takes most of a compilation, so after the first one it checks only the files that have
      changed since the last successful compilation, and those that name a class of these. All files are checked again after a change
      of a POM, of a package-info or of many files. The compiler itself sees all files in any case.
    -->
    <profile>
      <id>lint</id>
      <activation>
        <file>
          <exists>${basedir}/src/test/java</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <version>3.1.0</version>
            <executions>
              <execution>
                <id>choose-files-to-check</id>
                <phase>process-sources</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <skip>${lint.skip}</skip>
                  <exportAntProperties>true</exportAntProperties>
                  <target>
                    <mkdir dir="${project.build.directory}"/>
                    <delete file="${lint.checksums}.new"/>
                    <copy file="${lint.checksums}" tofile="${lint.checksums}.new" failonerror="false" quiet="true"/>
                    <fileset id="lint.changed" dir="${project.basedir}/.." includes="pom.xml */pom.xml */src/**/*.java">
                      <modified delayupdate="true">
                        <param name="cache.cachefile" value="${lint.checksums}.new"/>
                      </modified>
                    </fileset>
                    <!-- Names of classes, such as Peer|PeerTest. -->
                    <pathconvert property="lint.names" refid="lint.changed" pathsep="|">
                      <regexpmapper from="([^/]+)[.][a-z]+$" to="\1"/>
                    </pathconvert>
                    <!--
                      Maven does not compile again after a change of a POM, nor what an IDE has compiled, so that would never be
                      checked.
                    -->
                    <condition property="lint.outdated" value="[.]class$" else="^no file$">
                      <and>
                        <available file="${lint.checksums}"/>
                        <matches string="|${lint.names}|" pattern="[|]pom[|]"/>
                      </and>
                    </condition>
                    <delete quiet="true">
                      <fileset dir="${project.build.directory}" includes="classes/**/*.class test-classes/**/*.class">
                        <or>
                          <filename regex="${lint.outdated}"/>
                          <and>
                            <filename regex="/(${lint.names})[.]class$"/>
                            <depend targetdir="${project.build.directory}">
                              <mapper type="merge" to="compiled-by-maven"/>
                            </depend>
                          </and>
                        </or>
                      </fileset>
                    </delete>
                    <condition property="lint.excluded" value=".*/target/generated-.*">
                      <or>
                        <not>
                          <available file="${lint.checksums}"/>
                        </not>
                        <matches string="|${lint.names}|" pattern="[|](pom|package-info)[|]"/>
                        <matches string="${lint.names}" pattern="([^|]+[|]){50}"/>
                      </or>
                    </condition>
                    <condition property="lint.mention" value="^no line$" else="\b(${lint.names})\b">
                      <or>
                        <isset property="lint.excluded"/>
                        <equals arg1="${lint.names}" arg2=""/>
                      </or>
                    </condition>
                    <fileset id="lint.files" dir="${project.basedir}/src" includes="*/java/**/*.java">
                      <containsregexp expression="${lint.mention}"/>
                    </fileset>
                    <pathconvert property="lint.paths" refid="lint.files" pathsep="|">
                      <regexpmapper from="/src/([a-z]+/java/.*)[.]java$" to="\1"/>
                    </pathconvert>
                    <property name="lint.excluded" value="(?!.*/src/(${lint.paths})[.]java$).*"/>
                  </target>
                </configuration>
              </execution>
              <execution>
                <id>note-compiled-classes</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <skip>${lint.skip}</skip>
                  <target>
                    <touch file="${project.build.directory}/compiled-by-maven" verbose="false"/>
                  </target>
                </configuration>
              </execution>
              <execution>
                <id>keep-checked-files</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>run</goal>
                </goals>
                <configuration>
                  <skip>${maven.test.skip}</skip>
                  <target>
                    <move file="${lint.checksums}.new" tofile="${lint.checksums}" failonerror="false" quiet="true"/>
                    <touch file="${project.build.directory}/compiled-by-maven" verbose="false"/>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!--
      What the launcher builds with: javac alone, in a folder of its own, so that a checked build never takes
      over classes that were compiled without the checks.
    -->
    <profile>
      <id>launcher</id>
      <properties>
        <format.skip>true</format.skip>
        <lint.skip>true</lint.skip>
        <maven.test.skip>true</maven.test.skip>
      </properties>
      <build>
        <directory>${project.basedir}/target/launcher</directory>
        <pluginManagement>
          <plugins>
            <plugin>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <compilerArgs combine.self="override">
                  <arg>-J-XX:TieredStopAtLevel=1</arg>
                </compilerArgs>
                <annotationProcessorPaths combine.self="override">
                  <path>
                    <groupId>info.picocli</groupId>
                    <artifactId>picocli-codegen</artifactId>
                    <version>${picocli.version}</version>
                  </path>
                </annotationProcessorPaths>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
  </profiles>
</project>
