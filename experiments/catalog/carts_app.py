"""The application of real-pgbouncer: shopping carts in PostgreSQL. It connects for each request, as PgBouncer pools."""

import os

import psycopg
import waitress
from flask import Flask

app = Flask(__name__)


@app.post("/carts/<cart>/<int:item>")
def add(cart: str, item: int) -> tuple[str, int]:
    with psycopg.connect(os.environ["DATABASE"]) as db:
        db.execute("INSERT INTO items VALUES (%s, %s)", (cart, item))
    return "", 201


@app.get("/carts/<cart>")
def read(cart: str) -> list[int]:
    with psycopg.connect(os.environ["DATABASE"]) as db:
        return [item for (item,) in db.execute("SELECT item FROM items WHERE cart = %s", (cart,))]


@app.errorhandler(psycopg.OperationalError)
def unavailable(error: psycopg.OperationalError) -> tuple[str, int]:
    return str(error), 503


if __name__ == "__main__":
    waitress.serve(app, port=8000)
