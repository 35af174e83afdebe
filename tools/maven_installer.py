"""A POM that installs the Java release files beside it into Maven's local repository."""

ARTIFACTS = "tenure", "tenure-shedlock"
PROJECT = """\
<?xml version="1.0" encoding="UTF-8"?>
<!-- Installs Tenure's Java client and ShedLock provider from the files beside this one:
     mvn -f {name} -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.tenure</groupId>
  <artifactId>tenure-client-java</artifactId>
  <version>{version}</version>
  <packaging>pom</packaging>
  <properties>
    <maven.install.skip>true</maven.install.skip>
  </properties>
  <build>
    <defaultGoal>install</defaultGoal>
    <plugins>
      <plugin>
        <artifactId>maven-install-plugin</artifactId>
        <version>3.2.0</version>
        <executions>{executions}
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
"""
EXECUTION = """
          <execution>
            <id>{stem}</id>
            <phase>install</phase>
            <goals>
              <goal>install-file</goal>
            </goals>
            <configuration>
              <file>{stem}.jar</file>
              <pomFile>{stem}.pom</pomFile>
              <sources>{stem}-sources.jar</sources>
            </configuration>
          </execution>"""


def package(version: str) -> dict[str, bytes]:
    """The file's content by its name."""
    name = f"tenure-client-java-{version}.pom"
    executions = "".join(EXECUTION.format(stem=f"{each}-{version}") for each in ARTIFACTS)
    return {name: PROJECT.format(name=name, version=version, executions=executions).encode()}
