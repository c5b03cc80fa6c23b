// For each line STORE|PASSWORD|KEY_PASSWORD, appends the chain that Java presents and what it trusts, or "error".
// It opens stores as Kafka does by default: with the type JKS, whatever they are.
import java.io.*;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.*;
import java.util.concurrent.Callable;
import javax.net.ssl.*;

public class Oracle {
  public static void main(String[] arguments) throws Exception {
    writeStoreWithKeyPassword();
    for (String line : new BufferedReader(new InputStreamReader(System.in)).lines().toList()) {
      String[] cells = line.split("\\|", -1);
      System.out.println(line + "|" + told(() -> chain(cells)) + "|" + told(() -> trusted(cells)));
    }
  }

  // keytool ignores -keypass for PKCS12.
  static void writeStoreWithKeyPassword() throws Exception {
    char[] password = "changeit".toCharArray();
    KeyStore store = KeyStore.getInstance(new File("both.p12"), password);
    store.setKeyEntry("server", store.getKey("server", password), "of-the-key".toCharArray(),
        store.getCertificateChain("server"));
    try (OutputStream out = new FileOutputStream("key-password.p12")) {
      store.store(out, password);
    }
  }

  static KeyStore open(String[] cells) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(new FileInputStream(cells[0]), cells[1].isEmpty() ? null : cells[1].toCharArray());
    return store;
  }

  static List<String> chain(String[] cells) throws Exception {
    KeyStore store = open(cells);
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, cells[cells[2].isEmpty() ? 1 : 2].toCharArray());
    X509KeyManager keys = (X509KeyManager) factory.getKeyManagers()[0];
    String alias = keys.chooseClientAlias(new String[] {"EC", "RSA"}, null, null);
    return alias == null ? List.of() : names(keys.getCertificateChain(alias));
  }

  static List<String> trusted(String[] cells) throws Exception {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(open(cells));
    return names(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()).stream().sorted().toList();
  }

  static List<String> names(X509Certificate[] certificates) {
    return Arrays.stream(certificates).map(each -> each.getSubjectX500Principal().getName()).toList();
  }

  static String told(Callable<List<String>> question) {
    try {
      return String.join(" ", question.call());
    } catch (Exception error) {
      return "error";
    }
  }
}
