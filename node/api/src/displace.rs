//! Runs a limited number of futures at the same time. At the limit, a new future does not wait: the
//! oldest running future is dropped to make room.

use futures::{
    Stream, StreamExt as _,
    future::{AbortHandle, abortable},
    stream::{self, FuturesUnordered},
};
use std::collections::BTreeMap;

/// Runs at most `max` of the futures at the same time, and returns their results in the order of
/// completion. Calls `dropped` whenever an unfinished future is dropped to make room for a new one.
pub fn displacing<F: Future>(
    futures: impl Stream<Item = F>,
    max: usize,
    dropped: impl FnMut(),
) -> impl Stream<Item = F::Output> {
    let running = Running { handles: BTreeMap::new(), next: 0, max, dropped };
    let state = (Box::pin(futures.fuse()), FuturesUnordered::new(), running);
    stream::unfold(state, |(mut incoming, mut started, mut running)| async move {
        loop {
            tokio::select! {
                Some((number, completed)) = started.next() => {
                    running.handles.remove(&number);
                    if let Ok(result) = completed {
                        return Some((result, (incoming, started, running)));
                    }
                }
                Some(future) = incoming.next() => {
                    let (future, handle) = abortable(future);
                    let number = running.add(handle);
                    started.push(async move { (number, future.await) });
                }
                else => return None,
            }
        }
    })
}

struct Running<D> {
    /// The handles of all futures that have not completed, beginning with the oldest.
    handles: BTreeMap<u64, AbortHandle>,
    next: u64,
    max: usize,
    dropped: D,
}

impl<D: FnMut()> Running<D> {
    fn add(&mut self, handle: AbortHandle) -> u64 {
        if self.handles.len() >= self.max
            && let Some((_, oldest)) = self.handles.pop_first()
        {
            oldest.abort();
            (self.dropped)();
        }
        self.next += 1;
        self.handles.insert(self.next, handle);
        self.next
    }
}

#[tokio::test]
async fn the_oldest_future_gives_way_to_a_new_one() {
    use futures::FutureExt as _;

    let mut dropped = 0;
    let endless = [1, 2, 3].map(|_| futures::future::pending().boxed());
    let futures = stream::iter(endless.into_iter().chain([async { 4 }.boxed()]));
    let mut results = Box::pin(displacing(futures, 2, || dropped += 1));
    assert_eq!(results.next().await, Some(4));
    drop(results);
    assert_eq!(dropped, 2);
}
