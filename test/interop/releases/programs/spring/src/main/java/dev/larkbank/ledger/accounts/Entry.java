package dev.larkbank.ledger.accounts;

import java.math.BigDecimal;
import java.time.LocalDate;

public record Entry(String reference, LocalDate date, String payee, BigDecimal amount) {}
