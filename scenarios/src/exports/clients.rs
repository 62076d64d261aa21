//! Command lines, and the cluster for real clients.

#[doc(hidden)]
pub mod kubectl {
    pub use kubectl::{
        Answer, ApiCall, ApiVerb, Call, Discovered, Drain, Files, GetWatch, GoTemplate, InPod, KUSTOMIZATIONS,
        KUSTOMIZE, Kubeconfigs, Kubectl, Listener, LogStream, Loop, MISSING, PatchType, Process, Progress, Run,
        SavedFile, StatusWatch, clean_path, descriptions, execute, flag_names, kustomized, run, verbs, yaml_document,
        yaml_documents, yaml_text,
    };

    pub mod rows {
        pub use kubectl::rows::{END, RowColumn, RowPrinter, SINCE};
    }
}

#[doc(hidden)]
pub mod etcdctl {
    pub use etcdctl::{
        Alarm, AlarmType, Answer, Bytes, Call, Code, Compare, CompareTarget, DeleteCall, DeleteReply, EtcdCall,
        Etcdctl, FileCall, FileError, FileReply, HashKv, Header, KeepAlive, KeyValue, Keys, Lease, Load, Loop, Member,
        OpCall, OpReply, Outcome, Process, Progress, PutCall, RangeCall, RangeReply, Relation, Reply, Request,
        Response, Restore, RpcError, Run, SnapshotStatus, SortOrder, SortTarget, Status, Tool, TxnCall, WatchCall,
        WatchEvent, WatchResponse, WatchState, execute, process, run,
    };
}

#[doc(hidden)]
pub mod shell {
    pub use command_line::{Invocation, Machine, NoMachine, Output, Shell, filter, quoted};

    pub mod parse {
        pub use command_line::parse::{
            Command, Condition, Item, Kind, List, Piece, Redirect, Simple, SplitError, Target, Word, parse, split,
            stages,
        };
    }
    pub mod tools {
        pub use command_line::tools::{NAMES, filter};
    }
}

#[doc(hidden)]
pub mod serve {
    pub use real_time::{Live, ORDERS, Pace, Recording, Setting, Speed, options};
}
