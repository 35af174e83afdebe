"""The migrations of the billing application."""
