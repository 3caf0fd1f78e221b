<?xml version="1.0" encoding="UTF-8"?>
<!-- Only the writer of the images, called by images/build, which lays out their files. It has no parent and no dependencies, since
     all that a project depends on would go into the image; nor is it a module, since `mvn verify` should need no base image. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>dev.ensemble</groupId>
  <artifactId>ensemble-images</artifactId>
  <version>${revision}</version>
  <name>Ensemble images</name>

  <properties>
    <revision>0</revision>
    <base>gcr.io/distroless/cc-debian12:nonroot</base>
    <!-- Registry and path, ending in a slash; nothing for an archive. -->
    <prefix/>
    <arch>amd64</arch>
    <!-- Where images/build has laid out the files. -->
    <work>target</work>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>com.google.cloud.tools</groupId>
        <artifactId>jib-maven-plugin</artifactId>
        <version>3.5.2</version>
        <executions>
          <execution>
            <id>server</id>
            <configuration>
              <from>
                <image>${base}</image>
                <platforms>
                  <platform>
                    <architecture>${arch}</architecture>
                    <os>linux</os>
                  </platform>
                </platforms>
              </from>
              <to>
                <image>${prefix}ensemble-server:${revision}</image>
              </to>
              <container>
                <!-- Given, since Jib would read the classes to find it, and its class reader does not know Java 25. -->
                <mainClass>dev.ensemble.server.tool.Main</mainClass>
                <entrypoint>
                  <arg>/opt/ensemble/lib/runtime/bin/java</arg>
                  <arg>@/opt/ensemble/lib/java.args</arg>
                </entrypoint>
                <environment>
                  <!-- Not in java.args, which come after it and would win over a user's own. -->
                  <JDK_JAVA_OPTIONS>-XX:MaxRAMPercentage=60</JDK_JAVA_OPTIONS>
                  <!-- Makes `serve` without a file start a server although no ZOO_* variable is set. -->
                  <ENSEMBLE_IMAGE>true</ENSEMBLE_IMAGE>
                  <LC_ALL>C.UTF-8</LC_ALL>
                </environment>
                <args>
                  <arg>serve</arg>
                </args>
                <!-- As in the official image, so that Compose passes on that image's anonymous volumes. -->
                <volumes>
                  <volume>/data</volume>
                  <volume>/datalog</volume>
                </volumes>
                <user>65532:65532</user>
                <ports>
                  <port>2181</port>
                  <port>2888</port>
                  <port>7000</port>
                  <port>8080</port>
                </ports>
                <labels>
                  <org.opencontainers.image.title>Ensemble server</org.opencontainers.image.title>
                  <org.opencontainers.image.version>${revision}</org.opencontainers.image.version>
                  <org.opencontainers.image.licenses>Apache-2.0</org.opencontainers.image.licenses>
                </labels>
              </container>
              <extraDirectories>
                <paths>
                  <path>${work}/server/layers/runtime</path>
                  <path>${work}/server/layers/native</path>
                  <path>${work}/server/layers/libraries</path>
                  <path>${work}/server/layers/own</path>
                </paths>
                <permissions>
                  <!-- A new volume gets the mode of the directory that it covers, and any user may run the image. -->
                  <permission>
                    <file>/{data,datalog,bitnami,bitnami/zookeeper}</file>
                    <mode>777</mode>
                  </permission>
                  <permission>
                    <file>/opt/ensemble/bin/*</file>
                    <mode>755</mode>
                  </permission>
                  <permission>
                    <file>/opt/ensemble/lib/runtime/bin/*</file>
                    <mode>755</mode>
                  </permission>
                  <permission>
                    <file>/opt/ensemble/lib/runtime/lib/jspawnhelper</file>
                    <mode>755</mode>
                  </permission>
                </permissions>
              </extraDirectories>
              <outputPaths>
                <tar>${work}/ensemble-server.tar</tar>
                <digest>${work}/ensemble-server.digest</digest>
                <imageId>${work}/ensemble-server.id</imageId>
                <imageJson>${work}/ensemble-server.json</imageJson>
              </outputPaths>
            </configuration>
          </execution>
          <execution>
            <id>operator</id>
            <configuration>
              <from>
                <image>${base}</image>
                <platforms>
                  <platform>
                    <architecture>${arch}</architecture>
                    <os>linux</os>
                  </platform>
                </platforms>
              </from>
              <to>
                <image>${prefix}ensemble-operator:${revision}</image>
              </to>
              <container>
                <mainClass>dev.ensemble.operator.tool.Main</mainClass>
                <entrypoint>
                  <arg>/opt/ensemble/lib/runtime/bin/java</arg>
                  <arg>@/opt/ensemble/lib/java.args</arg>
                </entrypoint>
                <environment>
                  <JDK_JAVA_OPTIONS>-XX:MaxRAMPercentage=60</JDK_JAVA_OPTIONS>
                </environment>
                <user>65532:65532</user>
                <ports>
                  <port>8080</port>
                </ports>
                <labels>
                  <org.opencontainers.image.title>Ensemble operator</org.opencontainers.image.title>
                  <org.opencontainers.image.version>${revision}</org.opencontainers.image.version>
                  <org.opencontainers.image.licenses>Apache-2.0</org.opencontainers.image.licenses>
                </labels>
              </container>
              <extraDirectories>
                <paths>
                  <path>${work}/operator/layers/runtime</path>
                  <path>${work}/operator/layers/libraries</path>
                  <path>${work}/operator/layers/own</path>
                </paths>
                <permissions>
                  <permission>
                    <file>/opt/ensemble/bin/*</file>
                    <mode>755</mode>
                  </permission>
                  <permission>
                    <file>/opt/ensemble/lib/runtime/bin/*</file>
                    <mode>755</mode>
                  </permission>
                  <permission>
                    <file>/opt/ensemble/lib/runtime/lib/jspawnhelper</file>
                    <mode>755</mode>
                  </permission>
                </permissions>
              </extraDirectories>
              <outputPaths>
                <tar>${work}/ensemble-operator.tar</tar>
                <digest>${work}/ensemble-operator.digest</digest>
                <imageId>${work}/ensemble-operator.id</imageId>
                <imageJson>${work}/ensemble-operator.json</imageJson>
              </outputPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
