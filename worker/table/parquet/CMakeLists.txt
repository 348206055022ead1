# Parquet.
