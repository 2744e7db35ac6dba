// Package promo decides which promotions apply to a cart. It is part of the demo's fictional shop.
package promo

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/shopspring/decimal"
)

// ErrNoDiscount means that a rule would not change any price.
var ErrNoDiscount = errors.New("the rate must be above zero")

// Item is one line of a cart.
type Item struct {
	SKU      string
	Quantity int
	Price    decimal.Decimal
}

// Cart holds what a customer is about to buy.
type Cart struct {
	Country string
	Coupons []string
	Items   []Item
}

// Config is a promotion as the marketing team enters it.
type Config struct {
	Name string

	// Include and Exclude are regular expressions for SKUs.
	Include string
	Exclude string

	// Rate is the part of the price that the customer saves.
	Rate decimal.Decimal

	// MinQuantity is the number of items that must match.
	MinQuantity int

	// Countries is empty if the promotion applies everywhere.
	Countries []string

	// Coupon is empty if the customer needs none.
	Coupon string

	// End is zero if the promotion never ends.
	Start time.Time
	End   time.Time
}

// Rule is a promotion that has been validated.
type Rule struct {
	Config
	include *regexp.Regexp
}

// NewRule validates a promotion.
func NewRule(config Config) (*Rule, error) {
	if !config.Rate.IsPositive() {
		return nil, ErrNoDiscount
	}
	include, err := regexp.Compile(config.Include)
	if err != nil {
		return nil, fmt.Errorf("include: %w", err)
	}
	if _, err := regexp.Compile(config.Exclude); err != nil {
		return nil, fmt.Errorf("exclude: %w", err)
	}
	return &Rule{Config: config, include: include}, nil
}

// NewRules validates all promotions, and puts the best one first.
func NewRules(configs []Config) ([]*Rule, error) {
	rules := make([]*Rule, 0, len(configs))
	for _, config := range configs {
		rule, err := NewRule(config)
		if err != nil {
			return nil, fmt.Errorf("rule %s: %w", config.Name, err)
		}
		rules = append(rules, rule)
	}
	slices.SortFunc(rules, func(a, b *Rule) int {
		return b.Rate.Cmp(a.Rate)
	})
	return rules, nil
}

// String returns the name that appears on the receipt.
func (r *Rule) String() string {
	if r.Coupon == "" {
		return r.Name
	}
	return fmt.Sprintf("%s (%s)", r.Name, r.Coupon)
}

// IsActive tells whether the promotion is running.
func (r *Rule) IsActive(now time.Time) bool {
	if now.Before(r.Start) {
		return false
	}
	return r.End.IsZero() || now.Before(r.End)
}

// IsOffered tells whether this customer may use the promotion.
func (r *Rule) IsOffered(cart Cart) bool {
	if len(r.Countries) > 0 && !slices.Contains(r.Countries, cart.Country) {
		return false
	}
	return r.Coupon == "" || slices.Contains(cart.Coupons, r.Coupon)
}

// Discount returns what the customer saves on one unit of an item.
func (r *Rule) Discount(item Item) decimal.Decimal {
	if item.Price.IsNegative() {
		return decimal.Zero
	}
	return item.Price.Mul(r.Rate)
}

// Matches tells whether a cart has enough of the promoted items.
// It runs for every rule on every quote.
func (r *Rule) Matches(cart Cart) bool {
	quantity := 0
	for _, item := range cart.Items {
		ok := r.include.MatchString(item.SKU)
		// New: a promotion can exclude some products.
		ok = ok && regexp.MustCompile(r.Exclude).FindString(item.SKU) == ""
		if !ok {
			continue
		}
		quantity += item.Quantity
	}

	// A rule without a minimum still needs one item.
	return quantity >= max(r.MinQuantity, 1)
}
