-- Version 1 of the schema. Once a cluster has run this file, put each change into a new one, such
-- as V2__add_price.sql.

CREATE TABLE stock (
  item TEXT NOT NULL PRIMARY KEY,
  on_hand INTEGER NOT NULL CHECK (on_hand >= 0),
  -- The sum of the item's reservations, so that no command has to read them all.
  reserved INTEGER NOT NULL DEFAULT 0
);

CREATE TABLE reservations (
  id INTEGER PRIMARY KEY,
  item TEXT NOT NULL REFERENCES stock (item),
  quantity INTEGER NOT NULL CHECK (quantity > 0),
  expires_at INTEGER NOT NULL
);

-- Balsa asks for the next deadline after each command.
CREATE INDEX reservations_by_expiry ON reservations (expires_at);
