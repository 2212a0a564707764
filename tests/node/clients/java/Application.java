import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import java.net.InetSocketAddress;
import java.time.Duration;

/** An application with the Java driver. `application.rs` describes what it does and prints. */
public final class Application {
  private static final Duration REQUEST_MAX = Duration.ofSeconds(20);
  private static final Duration AGREEMENT_MAX = Duration.ofSeconds(2);
  private static final long PAUSE_MILLIS = 500;

  public static void main(String[] arguments) throws Exception {
    // The driver reads its metadata after each change. If the control connection closes meanwhile, as it does when a
    // node restarts, this and all later changes wait forever. So the session that changes the schema has no metadata.
    try (CqlSession session = connect(arguments, false)) {
      System.out.println("connected");
      for (int number = 1; System.in.available() == 0; number++) {
        String table = arguments[0] + "_" + number;
        boolean widened = change(session, "create", table, "CREATE TABLE w.%s (a int PRIMARY KEY, b text)")
            && change(session, "alter", table, "ALTER TABLE w.%s ADD wide bigint");
        if (widened && number % 2 == 0) {
          change(session, "drop", table, "DROP TABLE w.%s");
        }
      }
    }
    try (CqlSession session = connect(arguments, true)) {
      session.getMetadata().getKeyspace("w").orElseThrow().getTables().forEach((name, table) -> {
        System.out.print("sees " + name.asInternal());
        table.getColumns().keySet().forEach(column -> System.out.print(" " + column.asInternal()));
        System.out.println();
      });
    }
  }

  private static CqlSession connect(String[] arguments, boolean readsMetadata) {
    var settings = DriverConfigLoader.programmaticBuilder()
        .withDuration(DefaultDriverOption.REQUEST_TIMEOUT, REQUEST_MAX)
        .withDuration(DefaultDriverOption.CONTROL_CONNECTION_AGREEMENT_TIMEOUT, AGREEMENT_MAX)
        .withBoolean(DefaultDriverOption.METADATA_SCHEMA_ENABLED, readsMetadata)
        .withString(DefaultDriverOption.PROTOCOL_COMPRESSION, "lz4")
        .build();
    var builder = CqlSession.builder().withLocalDatacenter("datacenter1").withConfigLoader(settings);
    builder.withAuthCredentials(System.getenv("CQL_USERNAME"), System.getenv("CQL_PASSWORD"));
    for (int index = 1; index < arguments.length; index++) {
      builder.addContactPoint(new InetSocketAddress(arguments[index], 9042));
    }
    return builder.build();
  }

  private static boolean change(CqlSession session, String kind, String table, String statement)
      throws InterruptedException {
    Thread.sleep(PAUSE_MILLIS);
    try {
      session.execute(String.format(statement, table));
      System.out.println("done " + kind + " " + table);
      return true;
    } catch (DriverException error) {
      System.out.println("failed " + kind + " " + table + " " + error.toString().replace('\n', ' '));
      return false;
    }
  }
}
