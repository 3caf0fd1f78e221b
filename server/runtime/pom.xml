<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.ensemble</groupId>
    <artifactId>ensemble-server</artifactId>
    <version>0.3.0</version>
  </parent>

  <artifactId>ensemble-runtime</artifactId>
  <name>Ensemble runtime</name>
  <description>Runs the core on threads and sockets: client port, links, loops and configuration</description>

  <dependencies>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-storage</artifactId>
      <version>${project.version}</version>
    </dependency>

    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-core</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-common</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.ensemble</groupId>
      <artifactId>ensemble-storage</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <!-- A Kerberos KDC that runs in the JVM of a test. -->
    <dependency>
      <groupId>org.apache.kerby</groupId>
      <artifactId>kerb-simplekdc</artifactId>
      <version>2.1.2</version>
      <scope>test</scope>
      <exclusions>
        <!-- Only for Kerby's shells; it would hide the JLine modules of the server. -->
        <exclusion>
          <groupId>org.jline</groupId>
          <artifactId>jline</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <properties>
    <maven.build.timestamp.format>yyyy-MM-dd HH:mm 'UTC'</maven.build.timestamp.format>
    <!-- Filtering sees it only as a property. -->
    <build.time>${maven.build.timestamp}</build.time>
  </properties>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>src/main/filtered</directory>
        <filtering>true</filtering>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
