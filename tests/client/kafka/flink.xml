<?xml version="1.0" encoding="UTF-8"?>
<!-- Flink's Confluent Avro format, which contains Confluent's Java client of the schema registry.
     tests/gateway/test_other_serializers.py runs it against the gateway. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>moldau.tests</groupId>
  <artifactId>flink-format</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <flink.version>1.20.0</flink.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.flink</groupId><artifactId>flink-sql-avro-confluent-registry</artifactId><version>${flink.version}</version>
      <!-- The jar contains its dependencies, some of which Maven Central does not have. -->
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-core</artifactId><version>${flink.version}</version></dependency>
  </dependencies>
</project>
