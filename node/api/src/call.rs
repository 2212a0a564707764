//! Provides gRPC calls that end early if the caller aborts them or if their deadline passes. The
//! error says which of the two happened.
//!
//! If a call is aborted before its request was sent, the request is never sent. If the request was
//! sent already, its stream is reset, and a late reply is discarded. The receiver may still carry
//! out the request, so the outcome is unknown. The field `sent` of the error is true whenever the
//! request may have been sent.

use std::time::Duration;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, codec::Streaming};

/// The margin by which the server's time limit exceeds the caller's deadline. The caller's deadline
/// must expire first. Otherwise the server would end the call with the error `Cancelled`, and the
/// timeout would look like an abort.
const SERVER_GRACE: Duration = Duration::from_millis(50);

/// The abort and the deadline of a call, which end it if it has no answer yet.
#[derive(Clone, Debug, Default)]
pub struct Call {
    /// Cancelled by the caller when it no longer needs the answer.
    pub abort: CancellationToken,
    /// The call times out at this moment. Measured by tokio's clock, which tests may pause.
    pub deadline: Option<Instant>,
}

/// The reason why a call got no answer.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The caller aborted it.
    #[error("aborted {}", outcome(*.sent))]
    Aborted {
        /// Whether the request may have been sent and carried out.
        sent: bool,
    },
    /// The deadline passed.
    #[error("timed out {}", outcome(*.sent))]
    TimedOut {
        /// Whether the request may have been sent and carried out.
        sent: bool,
    },
    /// The connection failed, or the peer answered with an error.
    #[error(transparent)]
    Status(#[from] Status),
}

const fn outcome(sent: bool) -> &'static str {
    if sent { "(the request may have been carried out)" } else { "(the request was not sent)" }
}

impl Call {
    /// A call with this time limit. Nothing aborts it unless the caller cancels `abort`.
    pub fn within(time: Duration) -> Self {
        Self { abort: CancellationToken::new(), deadline: Some(Instant::now() + time) }
    }

    /// Runs `work` until `work` completes, the caller aborts the call, or the deadline passes. In
    /// the last two cases `work` is dropped, but its request may have been sent already.
    pub async fn run<T>(
        &self,
        work: impl Future<Output = Result<T, Status>>,
    ) -> Result<T, CallError> {
        self.check()?;
        tokio::select! {
            biased;
            result = work => result.map_err(CallError::from),
            () = self.abort.cancelled() => Err(CallError::Aborted { sent: true }),
            () = passed(self.deadline) => Err(CallError::TimedOut { sent: true }),
        }
    }

    /// Called before the request is sent. Returns an error if the call was aborted or its deadline
    /// has passed. If both apply, the error reports the abort.
    pub fn check(&self) -> Result<(), CallError> {
        if self.abort.is_cancelled() {
            Err(CallError::Aborted { sent: false })
        } else if self.deadline.is_some_and(|deadline| deadline <= Instant::now()) {
            Err(CallError::TimedOut { sent: false })
        } else {
            Ok(())
        }
    }

    fn request<M>(&self, message: M) -> Request<M> {
        let mut request = Request::new(message);
        if let Some(deadline) = self.deadline {
            request.set_timeout(deadline.saturating_duration_since(Instant::now()) + SERVER_GRACE);
        }
        request
    }
}

async fn passed(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}

/// One request, one answer.
pub async fn unary<Q, A>(
    call: &Call,
    message: Q,
    send: impl AsyncFnOnce(Request<Q>) -> Result<Response<A>, Status>,
) -> Result<A, CallError> {
    call.run(send(call.request(message))).await.map(Response::into_inner)
}

/// One request, a stream of answers.
pub async fn stream<Q, A>(
    call: &Call,
    message: Q,
    send: impl AsyncFnOnce(Request<Q>) -> Result<Response<Streaming<A>>, Status>,
) -> Result<Answers<A>, CallError> {
    let answers = unary(call, message, send).await?;
    Ok(Answers { answers, call: call.clone() })
}

/// The stream of answers to a call. It ends with an error when the call is aborted or its deadline
/// passes.
#[derive(Debug)]
pub struct Answers<A> {
    answers: Streaming<A>,
    call: Call,
}

impl<A> Answers<A> {
    /// The next answer; `None` after the last.
    pub async fn next(&mut self) -> Result<Option<A>, CallError> {
        match self.call.check() {
            Err(CallError::Aborted { .. }) => return Err(CallError::Aborted { sent: true }),
            Err(CallError::TimedOut { .. }) => return Err(CallError::TimedOut { sent: true }),
            Ok(()) | Err(CallError::Status(_)) => {}
        }
        self.call.run(self.answers.message()).await
    }

    /// Sets a new deadline, which expires after the given time. To give each answer of a stream its
    /// own time limit, call this method before reading each answer. This suits streams of unknown
    /// length.
    pub fn extend(&mut self, time: Duration) {
        self.call.deadline = Some(Instant::now() + time);
    }

    /// Removes the deadline, so that only an abort ends the stream. Meant for streams that watch a
    /// status: only their first answer has a deadline.
    pub const fn forget_deadline(&mut self) {
        self.call.deadline = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn never() -> impl Future<Output = Result<(), Status>> {
        std::future::pending()
    }

    #[tokio::test(start_paused = true)]
    async fn a_deadline_and_an_abort_give_different_errors() {
        let call = Call::within(Duration::from_secs(1));
        assert!(matches!(call.run(never()).await, Err(CallError::TimedOut { sent: true })));
        assert!(matches!(call.run(never()).await, Err(CallError::TimedOut { sent: false })));
        call.abort.cancel();
        assert!(matches!(call.run(never()).await, Err(CallError::Aborted { sent: false })));
    }

    #[tokio::test(start_paused = true)]
    async fn an_abort_wins_over_a_deadline_at_the_same_time() {
        let call = Call::within(Duration::from_secs(1));
        let abort = async {
            passed(call.deadline).await;
            call.abort.cancel();
        };
        let ((), outcome) = tokio::join!(biased; abort, call.run(never()));
        assert!(matches!(outcome, Err(CallError::Aborted { sent: true })));
        assert!(matches!(call.run(never()).await, Err(CallError::Aborted { sent: false })));
    }

    #[tokio::test(start_paused = true)]
    async fn an_abort_ends_every_call_that_shares_it() {
        let call = Call { deadline: None, ..Call::default() };
        let calls =
            tokio::join!(call.run(never()), call.run(never()), async { call.abort.cancel() });
        assert!(matches!(
            calls,
            (Err(CallError::Aborted { sent: true }), Err(CallError::Aborted { sent: true }), ())
        ));
    }
}
