package dev.larkbank.ledger.accounts;

import java.math.BigDecimal;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.stereotype.Service;

@Service
public class StatementService {
  public record Line(String date, String payee, String amount, String balance) {}

  public record Statement(List<Line> lines, Map<String, BigDecimal> totals) {}

  private static final DateTimeFormatter DATES =
      DateTimeFormatter.ofPattern("d MMMM yyyy", Locale.UK);

  public Statement create(List<Entry> entries) {
    List<Line> lines = new ArrayList<>();
    BigDecimal balance = BigDecimal.ZERO;
    for (Entry entry : entries) {
      balance = balance.add(entry.amount());
      String date = DATES.format(entry.date());
      lines.add(new Line(date, entry.payee(), money(entry.amount()), money(balance)));
    }
    return new Statement(lines, totalsByPayee(entries));
  }

  private static Map<String, BigDecimal> totalsByPayee(List<Entry> entries) {
    Map<String, BigDecimal> totals = new TreeMap<>();
    entries.forEach(e -> totals.merge(Payees.normalize(e.payee()), e.amount(), BigDecimal::add));
    return totals;
  }

  private static String money(BigDecimal amount) {
    return amount.toPlainString() + " EUR";
  }
}
