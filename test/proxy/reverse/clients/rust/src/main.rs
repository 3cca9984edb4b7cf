// As failures.go: numbers in order until standard input ends, and a watch that must get each one. Meanwhile a lock is
// held, by a lease that is kept alive.
use etcd_client::{Client, Compare, CompareOp, Error, LockOptions, Txn, TxnOp, WatchStream};
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::time::{sleep, timeout};

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

const KEY: &str = "failures/rust";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome<()> {
    let endpoint = std::env::args().nth(1).ok_or("expected an endpoint")?;
    let mut client = Client::connect([endpoint], None).await?;
    let mut watch = client.watch(KEY, None).await?;
    let lease = client.lease_grant(60, None).await?.id();
    let (mut keeper, mut renewals) = client.lease_keep_alive(lease).await?;
    let options = LockOptions::new().with_lease(lease);
    let lock = client.lock("failures/rust-lock", Some(options)).await?;
    println!("ready");

    let mut input = tokio::io::stdin();
    let mut written = 0;
    while timeout(Duration::from_millis(10), input.read_u8()).await.map_or(true, |end| end.is_ok()) {
        write(&mut client, written + 1).await;
        written += 1;
        keeper.keep_alive().await?;
        let renewed = renewals.message().await?.ok_or("the renewals ended")?;
        if renewed.ttl() <= 0 {
            return Err("the lease was lost".into());
        }
    }
    see_all(&mut watch, written).await?;
    let held = client.get(lock.key(), None).await?;
    if held.kvs().first().map(|kv| kv.lease()) != Some(lease) {
        return Err("the lock was lost".into());
    }
    client.unlock(lock.key()).await?;
    println!("{written} writes");
    Ok(())
}

/// Until the cluster has the number. A write whose response was lost may be repeated: it writes the same again.
async fn write(client: &mut Client, number: i32) {
    while !matches!(attempt(client, number).await, Ok(true)) {
        sleep(Duration::from_millis(50)).await;
    }
}

/// Every other number with a transaction.
async fn attempt(client: &mut Client, number: i32) -> Result<bool, Error> {
    let value = number.to_string();
    if number % 2 == 1 {
        client.put(KEY, value.as_str(), None).await?;
    } else {
        let before = Compare::value(KEY, CompareOp::Equal, (number - 1).to_string());
        let put = TxnOp::put(KEY, value.as_str(), None);
        client.txn(Txn::new().when([before]).and_then([put])).await?;
    }
    let answer = client.get(KEY, None).await?;
    Ok(answer.kvs().first().is_some_and(|kv| kv.value() == value.as_bytes()))
}

async fn see_all(watch: &mut WatchStream, written: i32) -> Outcome<()> {
    let mut seen = 0;
    while seen < written {
        let answer = timeout(Duration::from_secs(20), watch.message()).await??;
        for event in answer.ok_or("the watch ended")?.events() {
            let value: i32 = event.kv().ok_or("an event without a key")?.value_str()?.parse()?;
            if value != seen && value != seen + 1 {
                return Err(format!("the watch got {value} after {seen} of {written}").into());
            }
            seen = value;
        }
    }
    Ok(())
}
