package scheduler;

import dev.tenure.shedlock.TenureLockProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Scheduled tasks that append "MILLISECONDS POD TASK begin|end" to the file `ledger`. Only the
 * provider's bean knows which provider is in use.
 */
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "${at-most}")
public class Application {
  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
    System.out.println("ready");
  }

  /** @param provider "tenure", "fast-failover" or a JDBC URL. */
  @Bean
  LockProvider lockProvider(@Value("${provider}") String provider) {
    return switch (provider) {
      case "tenure" -> new TenureLockProvider();
      case "fast-failover" -> new TenureLockProvider().fastFailover();
      default -> new JdbcTemplateLockProvider(new DriverManagerDataSource(provider));
    };
  }

  @Component
  public static class Tasks {
    @Value("${pod}")
    private String pod;

    /** Does not return while the file `busy` exists. */
    @Scheduled(fixedDelay = 500)
    @SchedulerLock(name = "report")
    public void report() throws IOException, InterruptedException {
      boolean slow = Files.exists(Path.of("busy"));
      record("report", slow ? "begin slow" : "begin");
      while (slow && Files.exists(Path.of("busy"))) {
        Thread.sleep(100);
      }
      record("report", "end");
    }

    @Scheduled(fixedDelay = 500)
    @SchedulerLock(name = "tick", lockAtLeastFor = "${at-least}")
    public void tick() throws IOException {
      record("tick", "begin");
      record("tick", "end");
    }

    @Scheduled(fixedDelay = 1000)
    @SchedulerLock(name = "monthly", lockAtLeastFor = "30d", lockAtMostFor = "31d")
    public void monthly() throws IOException {
      record("monthly", "begin");
      record("monthly", "end");
    }

    private void record(String task, String event) throws IOException {
      String row = System.currentTimeMillis() + " " + pod + " " + task + " " + event + "\n";
      Files.writeString(Path.of("ledger"), row, StandardOpenOption.APPEND);
    }
  }
}
