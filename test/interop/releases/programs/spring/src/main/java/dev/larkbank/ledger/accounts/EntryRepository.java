package dev.larkbank.ledger.accounts;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.springframework.stereotype.Repository;

/** Holds made-up entries, which are the same in every process. */
@Repository
public class EntryRepository {
  private static final List<String> PAYEES =
      List.of("Café Müller", "City Power Ltd", "Corner Market", "Rail & Bus", "Book Shop Inc");

  private final List<List<Entry>> accounts =
      IntStream.range(0, 10).mapToObj(EntryRepository::generate).toList();

  public List<Entry> latest(int account, int count) {
    List<Entry> entries = accounts.get(account);
    return entries.subList(entries.size() - count, entries.size());
  }

  private static List<Entry> generate(int account) {
    Random random = new Random(account);
    return IntStream.range(0, 6000)
        .mapToObj(
            i ->
                new Entry(
                    "TX-" + (100_000 + i),
                    LocalDate.of(2022, 1, 1).plusDays(i / 5),
                    "CARD " + PAYEES.get(random.nextInt(5)) + "  #" + random.nextInt(900),
                    BigDecimal.valueOf(random.nextInt(40_000) - 20_000, 2)))
        .toList();
  }
}
