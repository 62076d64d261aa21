//! The released paths of `wavetank-reports`.

items!(wavetank_reports: Align, Fonts, ReportError, Size, Table, Theme, Timeline, fill_whole, write_whole);
items!(wavetank_reports::canvas: Anchor, Area, Scene, Text, description, pdf, png, svg);
items!(wavetank_reports::cascade: scene);
items!(wavetank_reports::comparison: Comparison, Measures, Variant);
items!(wavetank_reports::csv: field, quoted);
items!(wavetank_reports::duration: Clock, HOUR, MICROSECOND, MILLISECOND, MINUTE, SECOND, decimal, short);
items!(wavetank_reports::error: ReportError);
items!(wavetank_reports::explanation: Cause, DryRun, Explanation, InVain, PluginWeight, Refusal, Rejected, Score);
items!(wavetank_reports::explanation::heatmap: png, scene, svg);
items!(wavetank_reports::explanation::model:Cause, DryRun, Explanation, InVain, PluginWeight, Refusal, Rejected, Score);
items!(wavetank_reports::explanation::text: attempts, tables, whole);
items!(wavetank_reports::export:);
items!(wavetank_reports::export::asciinema: write);
items!(wavetank_reports::export::audit: AuditLog);
items!(wavetank_reports::export::counts: Counts, Pods, Rows);
items!(wavetank_reports::export::markdown: Picture, image, markdown);
items!(wavetank_reports::export::perfetto: Perfetto);
items!(wavetank_reports::export::transcript: Kind, Piece, Printed, pieces);
items!(wavetank_reports::font: ASCENT, CAPITAL, DESCENT, FAMILIES, Fonts, MissingGlyphs, Weight, one_line);
items!(wavetank_reports::from_trace: Builder, background, marks_and_faults, subtitle, timeline);
items!(wavetank_reports::from_trace::losses: LossPeriod, Losses);
items!(wavetank_reports::from_trace::nodes: Load, NodeUse, Nodes);
items!(wavetank_reports::from_trace::queues: Queue, Queues);
items!(wavetank_reports::from_trace::replicas: Replicas, Step, Workload, hue_of_scaled);
items!(wavetank_reports::markup: escaped);
items!(wavetank_reports::output: fill_whole, write_whole);
items!(wavetank_reports::pictures: Detail, Facts, Kind, Known, Options);
items!(wavetank_reports::player: Chart, Entry, EntryKind, Page, charts, html);
items!(wavetank_reports::player::history:
    Column, History, Known, Micros, ObjectId, Shown, Step, StepId, Table, TableId, TextId, TrackId, Weight,
);
items!(wavetank_reports::player::live: Rest, html, rest);
items!(wavetank_reports::series:
    Band, Chart, HeatCell, HeatRow, Hue, Limit, Line, Mark, Panel, Period, Point, Range, Unit, csv, png, read_csv,
    scene, svg,
);
items!(wavetank_reports::series::model:
    Band, Chart, HeatCell, HeatRow, Hue, Limit, Line, Mark, Panel, Period, Point, Range, Unit,
);
items!(wavetank_reports::size: Size);
items!(wavetank_reports::spread: Chart, Panel, Row, png, scene, svg);
items!(wavetank_reports::story:
    Arrow, Differences, Log, MOST_STEPS, Part, Question, Row, Scope, State, Step, Story, mermaid, png, scene, svg, text,
    titled_scene,
);
items!(wavetank_reports::table: Align, Table, cut);
items!(wavetank_reports::theme: Color, Theme, TimeAxis);
items!(wavetank_reports::timeline:
    Band, Lane, LaneGroup, Mark, PodBar, PodGroups, PodState, Segment, Span, SpanKind, Tick, TickKind, Timeline, png,
    scene, svg,
);
items!(wavetank_reports::timeline::model:
    Band, Lane, LaneGroup, Mark, PodBar, PodGroups, PodState, Segment, Span, SpanKind, Tick, TickKind, Timeline,
);

functions!(wavetank_reports::Table: is_empty, with_rule);

functions!(wavetank_reports::Theme:
    compact, dark, fault, heat, hue, light, pod, span, text, tick, with_font_size, with_fonts, with_single_pods,
    with_smallest, with_time_axis, with_width,
);

functions!(wavetank_reports::Fonts: shorten_end, shorten_middle, text_width, with_file);

functions!(wavetank_reports::Size: as_str, height, parse, pixel, theme);
