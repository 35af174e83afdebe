<?xml version="1.0" encoding="UTF-8"?>
<!-- Installs the Java client and the ShedLock provider together: mvn install -f clients -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.tenure</groupId>
  <artifactId>tenure-clients</artifactId>
  <!-- It is not the modules' parent and is not installed, so its version never changes. -->
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <maven.install.skip>true</maven.install.skip>
  </properties>
  <modules>
    <module>java</module>
    <module>shedlock</module>
  </modules>
</project>
