//! Jobs for Millrace in Rust. A plugin is a crate of type `cdylib` with one [`job!`]:
//!
//! ```
//! use millrace::{job, Emit, Job, Out, Result, Task, Values};
//!
//! struct WordCount;
//!
//! impl Job for WordCount {
//!     fn setup(_: &Task) -> Result<Self> {
//!         Ok(WordCount)
//!     }
//!     fn map(&mut self, line: &[u8], emit: &mut Emit) -> Result {
//!         // Only ASCII letters count.
//!         for word in line.split(|c| !c.is_ascii_alphabetic()).filter(|word| !word.is_empty()) {
//!             emit.put(word, 1u64);
//!         }
//!         Ok(())
//!     }
//!     fn reduce(&mut self, word: &[u8], counts: &mut Values, out: &mut Out) -> Result {
//!         out.kv(word, counts.iter::<u64>().map(u128::from).sum::<u128>());
//!         Ok(())
//!     }
//! }
//! job!(WordCount, help = "counts words", value = "uint64", fold = Sum);
//! # fn main() {}
//! ```
//!
//! One thread makes all calls to a job. An `Err` or a panic fails the attempt, and the report names
//! the record and the line of code.
#![deny(unsafe_code)]

#[doc(hidden)]
pub mod abi;
mod fold;
mod io;
pub mod key;
#[doc(hidden)]
pub mod layout;
mod text;

pub use abi::{Level, Task};
pub use fold::Fold;
pub use io::{Emit, Out, Values};
pub use text::Text;

/// What the functions of a job return.
pub type Result<T = ()> = std::result::Result<T, Error>;

/// Why a call failed. `?` turns any other error into an `Exception` that names the line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// The attempt fails, and the task is tried again.
    Exception(String),
    /// This record (in `reduce`: this key) is the cause. With `--skip-bad-records`, the next attempt
    /// leaves it out.
    BadRecord(String),
    /// A retry cannot help: the job fails now.
    Fatal(String),
}

impl Error {
    /// An [`Error::Exception`] that names the line of this call.
    #[track_caller]
    pub fn exception(what: impl std::fmt::Display) -> Error {
        let place = std::panic::Location::caller();
        Error::Exception(format!("{}:{}: {what}", place.file(), place.line()))
    }
    /// An [`Error::BadRecord`]: `text.parse().map_err(Error::bad_record)?`
    pub fn bad_record(what: impl std::fmt::Display) -> Error {
        Error::BadRecord(what.to_string())
    }
    /// An [`Error::Fatal`].
    pub fn fatal(what: impl std::fmt::Display) -> Error {
        Error::Fatal(what.to_string())
    }
}

impl<E: std::error::Error> From<E> for Error {
    #[track_caller]
    fn from(error: E) -> Error {
        Error::exception(error)
    }
}

/// A job. An instance serves one attempt: `setup`, the records or groups, `finish_…`, drop.
pub trait Job: Sized {
    /// Makes the instance of an attempt.
    fn setup(task: &Task) -> Result<Self>;

    /// Gets a record of the input: a line without its end, or what `job!(…, input = …)` says.
    fn map(&mut self, record: &[u8], emit: &mut Emit) -> Result;

    /// Gets each key once, with all its values. Keys come in order. A job with `map_only` has none.
    fn reduce(&mut self, _key: &[u8], _values: &mut Values, _out: &mut Out) -> Result {
        Err(Error::fatal("this job has no reduce(): run it with -r 0"))
    }

    /// Merges some of a key's values before they are sent to a reduce task. Used with
    /// `job!(…, combine = true)`. Runs zero, one or many times over the same records, also in the
    /// middle of `map`, so it has no access to the job. The key is encoded: emit it as it is.
    fn combine(_: &Task, _key: &[u8], _values: &mut Values, _emit: &mut Emit) -> Result {
        Err(Error::fatal("this job has no combine()"))
    }

    /// Called after the last record of a map task.
    fn finish_map(&mut self, _emit: &mut Emit) -> Result {
        Ok(())
    }

    /// Called after the last key of a reduce task.
    fn finish_reduce(&mut self, _out: &mut Out) -> Result {
        Ok(())
    }
}

/// What [`job!`] can say about a job, with these defaults.
#[derive(Clone, Debug)]
pub struct Options {
    /// One line for `mrsubmit describe`.
    pub help: &'static str,
    /// The type of the keys, as text: `"string"`, `"uint64"`, `"tuple<string,int32>"`.
    pub key: &'static str,
    /// The type of the values.
    pub value: &'static str,
    /// What a record is: `"lines"`, `"blocks"` (of whole lines, which is fastest), `"stanzas"`,
    /// `"lines:N"`, `"start:REGEX"`, `"delimited:SEP"`, `"whole"` (files), `"fixed:N"` (bytes).
    pub input: &'static str,
    /// `"tsv"`, or `"raw"` if the output does not consist of lines.
    pub output: &'static str,
    /// A combiner that Millrace knows: `fold = Sum`. It needs no `combine()`.
    pub fold: Option<Fold>,
    /// Whether `combine()` may be called.
    pub combine: bool,
    /// Whether the output of `map` is the job's output.
    pub map_only: bool,
    /// Whether the output files, one after the other, are sorted by key.
    pub total_order: bool,
    /// What `-P NAME=VALUE` can set.
    pub params: &'static [Param],
}

impl Options {
    /// The defaults.
    pub const DEFAULT: Options = Options {
        help: "",
        key: "string",
        value: "string",
        input: "lines",
        output: "tsv",
        fold: None,
        combine: false,
        map_only: false,
        total_order: false,
        params: &[],
    };
}

/// A parameter of a job. `mrsubmit` refuses a value that does not fit the type.
#[derive(Clone, Debug)]
pub struct Param {
    /// Its name in `-P NAME=VALUE`.
    pub name: &'static str,
    /// `"string"`, `"bool"`, `"int"`, `"uint"`, `"float"`, `"bytes"`, `"duration"`, `"enum:A|B"`.
    pub kind: &'static str,
    /// None: the user must give it.
    pub default: Option<&'static str>,
    /// One line for `mrsubmit describe`.
    pub help: &'static str,
}

/// Makes a type the job of this plugin: `job!(WordCount, value = "uint64", fold = Sum)`. The fields of
/// [`Options`] may follow the type. A plugin has one job.
#[macro_export]
macro_rules! job {
    (@option fold $value:ident) => { Some($crate::Fold::$value) };
    (@option params $value:tt) => { &$value };
    (@option $name:ident $value:expr) => { $value };
    ($job:ty $(, $name:ident = $value:tt)* $(,)?) => {
        #[used]
        #[link_section = ".mr_abi_tag"]
        static MR_ABI_TAG: $crate::layout::Tag = $crate::abi::TAG;

        /// The only symbol that Millrace looks for.
        #[no_mangle]
        pub extern "C" fn mr_plugin_entry() -> *const $crate::layout::Plugin {
            static OPTIONS: $crate::Options = $crate::Options {
                $($name: $crate::job!(@option $name $value),)*
                ..$crate::Options::DEFAULT
            };
            $crate::abi::plugin::<$job>(&MR_ABI_TAG, stringify!($job), &OPTIONS)
        }
    };
}
