package dev.larkbank.ledger.web;

import dev.larkbank.ledger.accounts.Entry;
import dev.larkbank.ledger.accounts.EntryRepository;
import dev.larkbank.ledger.accounts.PayeeSearch;
import dev.larkbank.ledger.accounts.StatementService;
import dev.larkbank.ledger.forecast.ForecastService;
import dev.larkbank.ledger.imports.ImportService;
import java.io.IOException;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
@RequestMapping("/accounts/{id}")
class AccountController {
  record Upload(String csv) {}

  private final EntryRepository entries;
  private final StatementService statements;
  private final PayeeSearch payees;
  private final ForecastService forecasts;
  private final ImportService imports;

  AccountController(
      EntryRepository entries,
      StatementService statements,
      PayeeSearch payees,
      ForecastService forecasts,
      ImportService imports) {
    this.entries = entries;
    this.statements = statements;
    this.payees = payees;
    this.forecasts = forecasts;
    this.imports = imports;
  }

  @GetMapping("/statement")
  StatementService.Statement statement(@PathVariable int id) {
    return statements.create(entries.latest(id, 950));
  }

  @GetMapping("/payees")
  List<String> payees(@PathVariable int id, @RequestParam String q) {
    return payees.find(entries.latest(id, 500), q);
  }

  @GetMapping("/forecast")
  ForecastService.Forecast forecast(@PathVariable int id) {
    return forecasts.forecast(entries.latest(id, 1000));
  }

  @PostMapping("/imports")
  List<Entry> importEntries(@PathVariable int id, @RequestBody Upload upload) throws IOException {
    return imports.newEntries(upload.csv(), entries.latest(id, 5000));
  }
}
