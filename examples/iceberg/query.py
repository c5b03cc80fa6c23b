# /// script
# requires-python = ">=3.14"
# dependencies = ["duckdb==2.0.0", "duckdb-extension-avro==2.0.0", "duckdb-extension-iceberg==2.0.0"]
# ///
"""Answers a SQL query with DuckDB. Each Iceberg table in the warehouse folder is a view named NAMESPACE.TABLE."""

import argparse
import importlib.resources
import sys
from pathlib import Path

import duckdb


def connect() -> duckdb.DuckDBPyConnection:
    """Loads the extensions from their Python packages, so that DuckDB downloads nothing. It checks their signatures."""
    database = duckdb.connect(config={"autoinstall_known_extensions": False})
    for name in ("avro", "iceberg"):
        package = Path(str(importlib.resources.files(f"duckdb_extension_{name}")))
        database.load_extension(str(next(package.rglob("*.duckdb_extension"))))
    return database


def latest_metadata(warehouse: Path) -> dict[Path, Path]:
    """Returns the newest metadata file by the table's folder. version-hint.text can be missing or old after a crash."""
    files = sorted(warehouse.glob("*/*/metadata/v*.metadata.json"), key=lambda file: int(file.name[1:].split(".")[0]))
    return {file.parents[1]: file for file in files}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sql", help="a query, such as 'SELECT * FROM shop.orders'")
    parser.add_argument("--warehouse", type=Path, default=Path("build/warehouse"), help="the default is %(default)s")
    parser.add_argument("--csv", action="store_true", help="print CSV instead of a table")
    arguments = parser.parse_args()

    tables = latest_metadata(arguments.warehouse)
    if not tables:
        sys.exit(f"{arguments.warehouse} has no table yet. The sink creates one when it reads its first record.")
    try:
        database = connect()
        for folder, metadata in tables.items():
            namespace, path = folder.parent.name, str(metadata).replace("'", "''")
            database.execute(f'CREATE SCHEMA IF NOT EXISTS "{namespace}"')
            database.execute(f"""CREATE VIEW "{namespace}"."{folder.name}" AS FROM iceberg_scan('{path}')""")
        result = database.sql(arguments.sql)
        if result is not None and arguments.csv:
            result.write_csv("/dev/stdout", use_tmp_file=False)
        elif result is not None:
            result.show()
    except duckdb.Error as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
