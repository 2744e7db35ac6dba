package dev.larkbank.ledger.accounts;

import java.util.Locale;
import java.util.regex.Pattern;

public final class Payees {
  private static final Pattern BRANCH = Pattern.compile("\\s+#\\d+$");

  private Payees() {}

  /** Removes what card terminals add to a name. */
  public static String normalize(String payee) {
    String name = BRANCH.matcher(payee).replaceFirst("");
    return name.toLowerCase(Locale.ROOT).replace("card ", "").strip();
  }
}
