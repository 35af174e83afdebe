import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tenure.shedlock.TenureLockProvider;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;

/** ShedLock's tests for providers, against the sidecar that TENURE_CONTROL_SOCKET names. */
public final class ProviderSuite extends AbstractExtensibleLockProviderIntegrationTest {
  private final TenureLockProvider provider = new TenureLockProvider();

  @Override
  protected ExtensibleLockProvider getLockProvider() {
    return provider;
  }

  @Override
  protected void assertLocked(String name) {
    assertFalse(isFree(name), name + " is free");
  }

  @Override
  protected void assertUnlocked(String name) {
    assertTrue(isFree(name), name + " is busy");
  }

  private static boolean isFree(String name) {
    Optional<SimpleLock> lock = new TenureLockProvider().lock(lockConfig(name));
    lock.ifPresent(SimpleLock::unlock);
    return lock.isPresent();
  }
}
