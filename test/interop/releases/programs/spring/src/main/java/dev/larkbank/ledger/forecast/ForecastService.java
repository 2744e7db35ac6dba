package dev.larkbank.ledger.forecast;

import dev.larkbank.ledger.accounts.Entry;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.springframework.stereotype.Service;

@Service
public class ForecastService {
  public record Forecast(double low, double median, double high) {}

  public Forecast forecast(List<Entry> entries) {
    double[] balances = simulate(dailyTotals(entries));
    int count = balances.length;
    return new Forecast(balances[count / 20], balances[count / 2], balances[count - count / 20]);
  }

  private static double[] dailyTotals(List<Entry> entries) {
    return entries.stream()
        .collect(
            Collectors.groupingBy(
                Entry::date, Collectors.summingDouble(entry -> entry.amount().doubleValue())))
        .values()
        .stream()
        .mapToDouble(Double::doubleValue)
        .toArray();
  }

  /** Draws the days of the next quarter from the past, and returns the sorted outcomes. */
  private static double[] simulate(double[] days) {
    Random random = new Random(days.length);
    double[] balances = new double[6000];
    for (int path = 0; path < balances.length; path++) {
      for (int day = 0; day < 90; day++) {
        balances[path] += days[random.nextInt(days.length)];
      }
    }
    Arrays.sort(balances);
    return balances;
  }
}
