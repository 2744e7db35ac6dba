package dev.larkbank.ledger.accounts;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.stereotype.Service;

@Service
public class PayeeSearch {
  public List<String> find(List<Entry> entries, String query) {
    Map<String, Integer> distances =
        entries.stream()
            .map(entry -> Payees.normalize(entry.payee()))
            .collect(Collectors.toMap(name -> name, name -> editDistance(name, query), Math::min));
    return distances.keySet().stream().sorted(Comparator.comparing(distances::get)).toList();
  }

  private static int editDistance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j < row.length; j++) row[j] = j;
    for (int i = 0; i < a.length(); i++) {
      int diagonal = row[0]++;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (a.charAt(i) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[b.length()];
  }
}
