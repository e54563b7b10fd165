CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY, amount integer NOT NULL, charged boolean NOT NULL DEFAULT false);
CREATE TABLE payments (order_id bigint NOT NULL, amount integer NOT NULL, term bigint NOT NULL, paid_at timestamptz NOT NULL DEFAULT now());
CREATE TABLE reports (period timestamptz PRIMARY KEY, total bigint NOT NULL);
