//! The errors of the standard.

/// Those that this library gives, with their numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Code {
    Internal = 1,
    CommunicationFailure = 2,
    AuthFailure = 3,
    InvalidArgument = 4,
    NoActiveSession = 5,
    InitFailed = 10,
    AlreadyActiveSession = 11,
    InvalidAttributeFormat = 13,
    InvalidAttributeValue = 14,
    DeniedByDrm = 17,
    InvalidJob = 18,
    ResumeInconsistentState = 19,
    SuspendInconsistentState = 20,
    HoldInconsistentState = 21,
    ReleaseInconsistentState = 22,
    ExitTimeout = 23,
    NoMoreElements = 25,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Error {
    pub(crate) code: Code,
    /// For people.
    pub(crate) diagnosis: String,
}

pub(crate) type Outcome<T = ()> = Result<T, Error>;

impl Code {
    pub(crate) fn because(self, diagnosis: impl ToString) -> Error {
        Error { code: self, diagnosis: diagnosis.to_string() }
    }
}

/// The texts of `drmaa_strerror`, by number.
pub(crate) const TEXTS: [&std::ffi::CStr; 26] = [
    c"Success",
    c"Internal error",
    c"The cluster does not answer",
    c"Permission denied",
    c"Invalid argument",
    c"No session is active",
    c"Out of memory",
    c"Invalid contact string",
    c"The default contact string cannot be used",
    c"No default contact string is selected",
    c"The session cannot be opened",
    c"A session is active already",
    c"The session cannot be closed",
    c"Invalid format of an attribute",
    c"Invalid value of an attribute",
    c"Attributes contradict each other",
    c"Try again later",
    c"The cluster has refused the job",
    c"No such job",
    c"The job is not suspended",
    c"The job does not run",
    c"The job cannot be held",
    c"The job is not held",
    c"The time to wait is over",
    c"The usage of the job is not known",
    c"No more elements",
];
