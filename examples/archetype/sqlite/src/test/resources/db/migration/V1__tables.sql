-- Version 1 of the schema. Once a cluster has run this file, put each change into a new one, such
-- as V2__add_price.sql.

CREATE TABLE stock (
  item TEXT NOT NULL PRIMARY KEY,
  on_hand INTEGER NOT NULL CHECK (on_hand >= 0)
);

CREATE TABLE reservations (
  id INTEGER PRIMARY KEY,
  item TEXT NOT NULL REFERENCES stock (item),
  quantity INTEGER NOT NULL CHECK (quantity > 0)
);

CREATE INDEX reservations_by_item ON reservations (item, quantity);
