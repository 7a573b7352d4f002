<?php
// Stores an order for each POST, and tells what the site consists of.
$db = @pg_connect('host=db user=postgres connect_timeout=3');
$cache = @fsockopen('cache', 6379, timeout: 3);
if (!$db || !$cache) {
    http_response_code(503);
    exit($db ? 'no cache' : 'no database');
}
if ($_SERVER['REQUEST_METHOD'] == 'POST') pg_query($db, 'insert into orders default values');
fwrite($cache, "PING\r\n");
$count = fn($table) => pg_fetch_result(pg_query($db, "select count(*) from $table"), 0);
printf('image %s, variable %s, cache %s, orders %s, runs %s',
    file_get_contents('/version'), getenv('VARIABLE'), trim(fgets($cache)), $count('orders'), $count('runs'));
