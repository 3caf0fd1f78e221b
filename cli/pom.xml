<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.ensemble</groupId>
    <artifactId>ensemble</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>ensemble-cli</artifactId>
  <name>Ensemble command line</name>
  <description>The command `ensemble`: local ensembles, the kubectl plugin, and all commands of server and operator</description>

  <dependencies>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-operator</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-tools</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- For the help and the completion of `ensemble bench` and `ensemble simulate`. -->
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-devtools</artifactId>
      <version>${project.version}</version>
      <scope>runtime</scope>
    </dependency>

    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-server-mock</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>io.fabric8</groupId>
          <artifactId>kubernetes-httpclient-vertx</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-Aproject=${project.groupId}/${project.artifactId}</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <argLine>${test.jvm} -Djava.util.logging.config.file=../operator/src/test/resources/logging.properties</argLine>
        </configuration>
      </plugin>
      <!-- The application: its jar and all that it needs at run time, in target/app/lib. -->
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
