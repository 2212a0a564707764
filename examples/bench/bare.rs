//! Measures a replicated write without any other work: no protocol, no state, one thread for each
//! server. Three servers on this machine cannot be faster, because they share its cores and its disk.
//!
//! The client sends bytes to a leader, which forwards them to two followers. Each server writes them
//! to its file and syncs it. The leader answers once both followers have confirmed, as a node does.

use crate::{Why, etcd::VALUE_BYTES, nodes::NODES};
use std::{
    fs::File,
    io::{self, Read as _, Write as _},
    net::{Ipv4Addr, TcpListener, TcpStream},
    os::unix::fs::FileExt as _,
    path::Path,
    thread,
    time::{Duration, Instant},
};
use tokio::task::spawn_blocking;

/// The number of writes.
const SAMPLES: usize = 200;

/// Returns the durations of replicated writes to files in this folder.
pub async fn writes(folder: &Path) -> Result<Vec<Duration>, Why> {
    let path = folder.to_owned();
    let writes =
        spawn_blocking(move || replicate(&path)).await.map_err(|error| error.to_string())?;
    writes.map_err(|error| format!("{}: {error}", folder.display()))
}

/// Both ends of a new TCP connection on loopback.
pub fn connection() -> io::Result<(TcpStream, TcpStream)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let near = TcpStream::connect(listener.local_addr()?)?;
    let (far, _) = listener.accept()?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    Ok((near, far))
}

fn replicate(folder: &Path) -> io::Result<Vec<Duration>> {
    let start_server = |number: u8, followers| {
        let (near, far) = connection()?;
        // The file has its final size, so that a sync need not update its metadata.
        let mut file = File::create(folder.join(format!("bare-{number}")))?;
        file.write_all(&vec![0; SAMPLES * VALUE_BYTES])?;
        file.sync_all()?;
        // A server that fails closes its connection, so the client reports an error.
        thread::spawn(move || serve(far, followers, &file));
        Ok(near)
    };
    let followers = (1..NODES).map(|number| start_server(number, vec![]));
    let mut leader = start_server(0, followers.collect::<io::Result<_>>()?)?;
    let write = |_| {
        let start = Instant::now();
        leader.write_all(&[1; VALUE_BYTES])?;
        leader.read_exact(&mut [0])?;
        Ok(start.elapsed())
    };
    (0..SAMPLES).map(write).collect()
}

fn serve(mut sender: TcpStream, mut followers: Vec<TcpStream>, file: &File) -> io::Result<()> {
    let mut bytes = [0; VALUE_BYTES];
    for offset in (0..).step_by(VALUE_BYTES).take(SAMPLES) {
        sender.read_exact(&mut bytes)?;
        followers.iter_mut().try_for_each(|follower| follower.write_all(&bytes))?;
        file.write_all_at(&bytes, offset)?;
        file.sync_data()?;
        followers.iter_mut().try_for_each(|follower| follower.read_exact(&mut [0]))?;
        sender.write_all(&[0])?;
    }
    Ok(())
}
