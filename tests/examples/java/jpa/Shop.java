package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** A Spring Boot application with JPA. Only Settlement, from the client's README, knows Tenure. */
@SpringBootApplication
public class Shop {
  public static ConfigurableApplicationContext start(String url, int connections) {
    return SpringApplication.run(
        Shop.class,
        "--spring.datasource.url=" + url,
        "--spring.datasource.hikari.maximum-pool-size=" + connections,
        "--spring.main.banner-mode=off",
        "--logging.level.root=off");
  }
}

@Entity
class Account {
  @Id int id;
  int settled;
}

interface AccountRepository extends JpaRepository<Account, Integer> {}

@Service
class Ledger {
  /** What a test does inside the transaction, after the entity has changed. */
  static volatile Runnable afterChange = () -> {};

  private final AccountRepository accounts;

  Ledger(AccountRepository accounts) {
    this.accounts = accounts;
  }

  @Transactional
  public int settle(int id) {
    int settled = ++accounts.findById(id).orElseThrow().settled;
    afterChange.run();
    return settled;
  }

  @Transactional(propagation = Propagation.REQUIRES_NEW)
  public void settleAlone(int id) {
    settle(id);
  }
}
