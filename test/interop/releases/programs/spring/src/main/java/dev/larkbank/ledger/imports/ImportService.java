package dev.larkbank.ledger.imports;

import dev.larkbank.ledger.accounts.Entry;
import dev.larkbank.ledger.accounts.Payees;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.springframework.stereotype.Service;

@Service
public class ImportService {
  public List<Entry> newEntries(String csv, List<Entry> booked) throws IOException {
    try (CSVParser parser = CSVParser.parse(csv, CSVFormat.DEFAULT)) {
      return withoutBooked(parser.stream().map(ImportService::toEntry).toList(), booked);
    }
  }

  private static Entry toEntry(CSVRecord row) {
    String payee = Payees.normalize(row.get(2));
    return new Entry(row.get(0), LocalDate.parse(row.get(1)), payee, new BigDecimal(row.get(3)));
  }

  private static List<Entry> withoutBooked(List<Entry> uploaded, List<Entry> booked) {
    Set<String> known = booked.stream().map(Entry::reference).collect(Collectors.toSet());
    return uploaded.stream().filter(entry -> !known.contains(entry.reference())).toList();
  }
}
