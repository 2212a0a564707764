// An application with the Node.js driver. `application.rs` describes what it does and prints.
'use strict';

const { setTimeout: pause } = require('node:timers/promises');
const { Client } = require('cassandra-driver');

// The driver compares the schema versions on the connection that it has sent a change on. If the node closes that
// connection first, the driver waits until this timeout.
const REQUEST_MAX_MILLIS = 5_000;
const AGREEMENT_MAX_SECONDS = 2;
const PAUSE_MILLIS = 500;

const [name, ...contactPoints] = process.argv.slice(2);
const client = new Client({
  contactPoints,
  credentials: { username: process.env.CQL_USERNAME, password: process.env.CQL_PASSWORD },
  localDataCenter: 'datacenter1',
  protocolOptions: { maxSchemaAgreementWaitSeconds: AGREEMENT_MAX_SECONDS },
  socketOptions: { readTimeout: REQUEST_MAX_MILLIS },
});

async function change(kind, table, statement) {
  await pause(PAUSE_MILLIS);
  try {
    await client.execute(statement);
    console.log(`done ${kind} ${table}`);
    return true;
  } catch (error) {
    const causes = Object.values(error.innerErrors ?? {}).map(String);
    console.log(`failed ${kind} ${table} ${[error, ...causes].join('; ').replaceAll('\n', ' ')}`);
    return false;
  }
}

async function main() {
  let stopped = false;
  process.stdin.once('data', () => { stopped = true; });
  await client.connect();
  console.log('connected');
  let number = 0;
  while (!stopped) {
    const table = `${name}_${++number}`;
    const widened = await change('create', table, `CREATE TABLE w.${table} (a int PRIMARY KEY, b text)`)
      && await change('alter', table, `ALTER TABLE w.${table} ADD wide bigint`);
    if (widened && number % 2 === 0) await change('drop', table, `DROP TABLE w.${table}`);
  }
  await client.metadata.refreshKeyspaces();
  for (; number > 0; number--) {
    const table = await client.metadata.getTable('w', `${name}_${number}`);
    if (table) console.log(['sees', table.name, ...table.columns.map((column) => column.name)].join(' '));
  }
  await client.shutdown();
  process.stdin.destroy();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
