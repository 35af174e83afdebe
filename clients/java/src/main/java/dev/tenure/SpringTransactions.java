package dev.tenure;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/** Spring's transaction on this thread. It uses reflection, because Spring is no dependency. */
final class SpringTransactions {
  private static final String PACKAGE = "org.springframework.transaction.support.";

  private SpringTransactions() {}

  static boolean isActive() {
    return managerThatSays("isActualTransactionActive") != null;
  }

  /**
   * Makes Spring refuse to suspend the current transaction, since the writes of another one would
   * commit without the fence. Running the result allows it again, as after-commit listeners need.
   */
  static Runnable forbidSuspension() {
    Class<?> manager = managerThatSays("isSynchronizationActive");
    if (manager == null) {
      return () -> {};
    }
    Guard guard = new Guard();
    try {
      ClassLoader loader = manager.getClassLoader();
      Class<?> type = Class.forName(PACKAGE + "TransactionSynchronization", true, loader);
      Object proxy = Proxy.newProxyInstance(loader, new Class<?>[] {type}, guard);
      manager.getMethod("registerSynchronization", type).invoke(null, proxy);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("cannot guard Spring's transaction", error);
    }
    return () -> guard.forbids = false;
  }

  /** A TransactionSynchronization. */
  private static final class Guard implements InvocationHandler {
    private boolean forbids = true;

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
      if (forbids && method.getName().equals("suspend")) {
        throw new IllegalStateException(
            "the work of fencedWith() must stay in its transaction: do not call REQUIRES_NEW,"
                + " NOT_SUPPORTED or another transaction manager there");
      }
      return switch (method.getName()) {
        case "getOrder" -> Integer.MIN_VALUE; // before any other has been suspended
        case "equals" -> proxy == arguments[0];
        case "hashCode", "toString" -> method.invoke(this);
        default -> null;
      };
    }
  }

  /** The TransactionSynchronizationManager whose method of that name returns true, or null. */
  private static Class<?> managerThatSays(String question) {
    Class<?> manager = managerThatSays(question, Thread.currentThread().getContextClassLoader());
    return manager != null
        ? manager
        : managerThatSays(question, SpringTransactions.class.getClassLoader());
  }

  private static Class<?> managerThatSays(String question, ClassLoader loader) {
    try {
      Class<?> manager = Class.forName(PACKAGE + "TransactionSynchronizationManager", true, loader);
      return (Boolean) manager.getMethod(question).invoke(null) ? manager : null;
    } catch (ClassNotFoundException withoutSpring) {
      return null;
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("cannot tell whether Spring has a transaction", error);
    }
  }
}
