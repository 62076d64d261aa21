//! Runs a script with many seeds and settings, and reports medians and confidence intervals.
//!
//! In reading order:
//!
//! * [`grid`], [`seeds`], [`plan`] – which runs there are, and which belong to a shard.
//! * [`run`] – a single run; [`lines`] – its quantities over time; [`record`] – what is kept of it.
//! * [`work`] – works through the runs on all cores.
//! * [`results`] – the files with the results, which any number of processes extend; [`header`], [`inputs`] – what
//!   keeps results of different scripts apart.
//! * [`table`], [`bands`], [`assumed`] – all results in memory; [`statistics`] – quantiles and their precision.
//! * [`analysis`] – the spread of each figure, the settings that matter, whether more seeds would help.
//! * [`replay`] – the command that repeats a run; [`report`] – the files for people and other programs.
//! * [`jobs`] – hands a sweep to Slurm or Kubernetes; [`copy`] – the files that a script needs there.
//!
//! The report is made from the results files alone, so it is the same whether the runs were made at once, with
//! interruptions, or on several machines.

pub mod analysis;
pub mod assumed;
pub mod bands;
pub mod copy;
pub mod grid;
pub mod header;
pub mod inputs;
pub mod jobs;
pub mod lines;
pub mod plan;
pub mod record;
pub mod replay;
pub mod report;
pub mod results;
pub mod run;
pub mod seeds;
pub mod statistics;
pub mod table;
pub mod work;
