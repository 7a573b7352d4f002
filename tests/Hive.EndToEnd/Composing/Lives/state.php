<?php
// Stores an order in both databases for each POST, and tells what the site consists of.
mysqli_report(MYSQLI_REPORT_OFF);
$db = @pg_connect('host=db user=postgres connect_timeout=3');
$maria = mysqli_init();
$maria->options(MYSQLI_OPT_CONNECT_TIMEOUT, 3);
$hasMaria = @$maria->real_connect('maria', 'root', '', 'shop');
$cache = @fsockopen('cache', 6379, timeout: 3);
if (!$db || !$hasMaria || !$cache) {
    http_response_code(503);
    exit(!$db ? 'no PostgreSQL' : (!$hasMaria ? 'no MariaDB' : 'no cache'));
}
if ($_SERVER['REQUEST_METHOD'] == 'POST') {
    pg_query($db, 'insert into orders default values');
    $maria->query('insert into orders values (1)');
}
fwrite($cache, 'AUTH "' . getenv('CACHE_PASSWORD') . "\"\r\n");
$count = fn($table) => pg_fetch_result(pg_query($db, "select count(*) from $table"), 0);
printf('image %s, variable %s, cache %s, orders %s and %s, runs %s',
    file_get_contents('/version'), getenv('VARIABLE'), trim(fgets($cache)),
    $count('orders'), $maria->query('select count(*) from orders')->fetch_column(), $count('runs'));
