//! The runs as a Parquet file, with the columns of `runs.csv`.

use std::collections::BTreeSet;
use std::sync::Arc;

use parquet::basic::{LogicalType, Repetition, Type as Physical};
use parquet::data_type::{BoolType, ByteArray, ByteArrayType, DataType, DoubleType, Int64Type};
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use parquet::schema::types::Type;
use script::Figure;

use crate::table::Table;

/// A column with a place for each run.
enum Values {
    Numbers(Vec<Option<f64>>),
    /// Whole numbers, which may be unsigned.
    Integers(Vec<Option<i64>>, bool),
    Flags(Vec<Option<bool>>),
    Texts(Vec<Option<String>>),
}

/// `runs.parquet`. Its bytes depend on the results alone.
pub fn runs(table: &Table) -> Result<Vec<u8>, ParquetError> {
    let columns = columns(table);
    let fields = columns.iter().map(|(name, values)| values.field(name)).collect::<Result<_, _>>()?;
    let schema = Arc::new(Type::group_type_builder("runs").with_fields(fields).build()?);
    let author = format!("wavetank {}", env!("CARGO_PKG_VERSION"));
    let properties = Arc::new(WriterProperties::builder().set_created_by(author).build());
    let mut bytes = Vec::new();
    let mut file = SerializedFileWriter::new(&mut bytes, schema, properties)?;
    let mut group = file.next_row_group()?;
    for (_, values) in columns {
        if let Some(mut column) = group.next_column()? {
            values.write(&mut column)?;
            column.close()?;
        }
    }
    group.close()?;
    file.close()?;
    Ok(bytes)
}

fn columns(table: &Table) -> Vec<(String, Values)> {
    let mut columns: Vec<(String, Values)> = Vec::new();
    for name in &table.settings {
        let values = table.runs().map(|(configuration, _)| configuration.settings.get(name).cloned());
        columns.push((name.clone(), setting(values.collect())));
    }
    let seeds = table.runs().map(|(_, run)| Some(run.seed as i64)).collect();
    columns.push(("seed".to_owned(), Values::Integers(seeds, true)));
    let endings = table.runs().map(|(_, run)| Some(run.end.word().to_owned())).collect();
    columns.push(("ending".to_owned(), Values::Texts(endings)));
    let messages = table.runs().map(|(_, run)| Some(run.end.messages().join("; ")).filter(|text| !text.is_empty()));
    columns.push(("messages".to_owned(), Values::Texts(messages.collect())));
    for (place, column) in table.columns.iter().enumerate() {
        let figures: Vec<Option<Figure>> = table.runs().map(|(_, run)| run.values[place]).collect();
        let is_flag = figures.iter().flatten().all(|figure| matches!(figure, Figure::Flag(_)));
        let values = match is_flag {
            true => Values::Flags(figures.iter().map(|one| one.map(|figure| figure == Figure::Flag(true))).collect()),
            false => Values::Numbers(figures.iter().map(|one| one.map(Figure::number)).collect()),
        };
        columns.push((column.name.clone(), values));
    }
    let names = super::distinct(columns.iter().map(|(name, _)| name.as_str()));
    names.into_iter().zip(columns).map(|(name, (_, values))| (name, values)).collect()
}

/// The values of a setting, as numbers if all are, and no two are the same number: versions such as 1.1 and 1.10.
fn setting(texts: Vec<Option<String>>) -> Values {
    let different: BTreeSet<&String> = texts.iter().flatten().collect();
    let numbers = different.iter().filter_map(|text| text.parse::<f64>().ok().filter(|number| number.is_finite()));
    if numbers.map(f64::to_bits).collect::<BTreeSet<u64>>().len() < different.len() {
        return Values::Texts(texts);
    }
    let whole = texts.iter().map(|text| text.as_ref().map(|text| text.parse::<i64>()).transpose());
    match whole.collect::<Result<Vec<_>, _>>() {
        Ok(numbers) => Values::Integers(numbers, false),
        Err(_) => Values::Numbers(texts.iter().map(|text| text.as_ref()?.parse().ok()).collect()),
    }
}

impl Values {
    fn field(&self, name: &str) -> Result<Arc<Type>, ParquetError> {
        let (physical, logical) = match self {
            Values::Numbers(_) => (Physical::DOUBLE, None),
            Values::Integers(_, unsigned) => (Physical::INT64, Some(LogicalType::integer(64, !unsigned))),
            Values::Flags(_) => (Physical::BOOLEAN, None),
            Values::Texts(_) => (Physical::BYTE_ARRAY, Some(LogicalType::String)),
        };
        let field = Type::primitive_type_builder(name, physical).with_repetition(Repetition::OPTIONAL);
        field.with_logical_type(logical).build().map(Arc::new)
    }

    fn write(self, column: &mut SerializedColumnWriter<'_>) -> Result<(), ParquetError> {
        match self {
            Values::Numbers(values) => write::<DoubleType>(column, values),
            Values::Integers(values, _) => write::<Int64Type>(column, values),
            Values::Flags(values) => write::<BoolType>(column, values),
            Values::Texts(values) => {
                let bytes = |text: Option<String>| text.map(|text| ByteArray::from(text.into_bytes()));
                write::<ByteArrayType>(column, values.into_iter().map(bytes).collect())
            }
        }
    }
}

fn write<T: DataType>(column: &mut SerializedColumnWriter<'_>, values: Vec<Option<T::T>>) -> Result<(), ParquetError> {
    let present: Vec<i16> = values.iter().map(|value| i16::from(value.is_some())).collect();
    let values: Vec<T::T> = values.into_iter().flatten().collect();
    column.typed::<T>().write_batch(&values, Some(&present), None).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_numbers_only_if_they_stay_apart() {
        let of = |texts: [&str; 3]| setting(texts.map(|text| Some(text.to_owned())).to_vec());
        assert!(matches!(of(["1", "10", "1"]), Values::Integers(..)));
        assert!(matches!(of(["0.5", "1.0", "2"]), Values::Numbers(_)));
        for texts in [["1.1", "1.10", "2"], ["1", "01", "2"], ["1", "inf", "2"], ["1", "a", "2"]] {
            assert!(matches!(of(texts), Values::Texts(_)), "{texts:?}");
        }
    }
}
