using Hive.Compose;
using Hive.Objects;
using Hive.TestKit;
using Xunit;
using static Hive.Tests.Composing.TranslationTests;

namespace Hive.Tests.Composing;

/// <summary>A viewer, who reads all objects except Secrets, neither learns a password nor can test a guess.</summary>
public sealed class PasswordTests
{
    private const string Variables = "--- .env\nDB_PASSWORD=summer\nWORD=summer\nPORT=8080\nARGS=\"--requirepass ${DB_PASSWORD}\"";

    [Theory]
    [InlineData("environment: {POSTGRES_PASSWORD: summer}", "")]
    [InlineData("environment: {URL: 'postgres://ann:summer@db'}", "")]
    [InlineData("command: 'redis-server --requirepass ${DB_PASSWORD}'", "")]
    [InlineData("command: 'login -a ${UNSET_PASSWORD:-summer}'", "")]
    [InlineData("command: 'redis-server ${ARGS}'", "")]
    [InlineData("command: 'login -a ${WORD} --port ${PORT}'", "")]
    [InlineData("healthcheck: {test: [CMD, /app, check, $WORD]}, pre_stop: [{command: 'logout ${WORD}'}]", "")]
    [InlineData("healthcheck: {test: [CMD, mysqladmin, ping, -psummer]}", "")]
    [InlineData("healthcheck: {test: redis-cli -a summer ping}", "")]
    [InlineData("healthcheck: {test: 'curl -fsu ann:summer http://localhost/'}", "")]
    [InlineData("healthcheck: {test: [CMD, /app, check, $DB_PASSWORD]}", "")]
    [InlineData("environment: {DSN: 'root:summer@tcp(db:3306)/app'}", "")]
    [InlineData("environment: {SETTINGS: '{\"password\": \"summer\"}'}", "")]
    [InlineData("configs: [login]", "configs: {login: {content: 'requirepass summer'}}")]
    [InlineData("labels: {traefik.http.middlewares.a.basicauth.users: $WORD}", "")]
    [InlineData("environment: {API_TOKEN: $WORD}, entrypoint: [start, '--with=${WORD}']", "")]
    [InlineData("healthcheck: {test: [CMD, mysqladmin, ping, '-p${DB_PASSWORD}'], start_period: 1m}", "")]
    [InlineData("healthcheck: {test: 'ping -p${DB_PASSWORD}'}", "")]
    [InlineData("post_start: [{command: 'login ${DB_PASSWORD}'}], pre_stop: [{command: 'logout ${DB_PASSWORD}'}]", "")]
    [InlineData("labels: {login: 'ann:${DB_PASSWORD}'}, deploy: {labels: {other: $DB_PASSWORD}}", "")]
    [InlineData("configs: [login]", "configs: {login: {content: 'password=${DB_PASSWORD}'}}")]
    [InlineData("configs: [login], x-hive: {job: true}", "configs: {login: {environment: DB_PASSWORD}}")]
    public void Password_stands_only_in_Secrets(string keys, string rest) =>
        Assert.DoesNotContain("summer", ReadAsViewer(Web(keys, $"{rest}\n{Variables}")), StringComparison.Ordinal);

    [Theory]
    [InlineData("command: 'serve --port ${PORT}'", "8080")]
    [InlineData("environment: {DB_PASSWORD_FILE: /run/secrets/db}", "/run/secrets/db")]
    [InlineData("environment: {KEYCLOAK_HOST: login.example}", "login.example")]
    public void Other_values_stay_readable(string keys, string value) =>
        Assert.Contains(value, ReadAsViewer(Web(keys, Variables)), StringComparison.Ordinal);

    [Theory]
    [InlineData("command: mc alias set local http://minio ann summer", "")]
    [InlineData("entrypoint: [login], command: [summer], x-hive: {job: true}", "")]
    [InlineData("healthcheck: {test: [CMD, /app, check, summer]}, post_start: [{command: login summer}]", "")]
    [InlineData("environment: {ADMIN: 'ann:summer', FIRST_USER: summer2027, DSN: 'https://summer@sentry.example/1'}", "")]
    [InlineData("environment: {NOTIFY: 'https://hooks.example/T01/Xsummer4', OPTIONS: -Dlogin=summer}", "")]
    [InlineData("environment: {ADMINPWD: summer, DBPW: summer, PASSCODE: summer, A: summer-horse-battery, B: host db pw summer}", "")]
    [InlineData("configs: [users]", "configs: {users: {content: 'ann summer'}}")]
    [InlineData("labels: {homepage.widget.key: summer, traefik.http.middlewares.a.basicauth.users: 'ann:summer'}", "")]
    public void Password_of_an_unknown_form_reaches_a_cluster_only_in_Secrets(string keys, string rest)
    {
        SampleProject sample = Web(keys, rest);
        sample.Secrets = new KnownSecrets([], [1]);

        Assert.DoesNotContain("summer", ReadAsViewer(sample), StringComparison.Ordinal);
    }

    [Fact]
    public void Binary_config_reaches_a_cluster_in_a_Secret()
    {
        SampleProject sample = Web("configs: [keys]", "configs: {keys: {file: keys.jks}}\n--- keys.jks\n\u00fe\u00ed");
        sample.FileEncoding = System.Text.Encoding.Latin1;
        sample.Secrets = new KnownSecrets([], [1]);

        Secret secret = Assert.Single(All<Secret>(sample));

        Assert.Empty(All<ConfigMap>(sample));
        Assert.Equal(sample.ReadBytes($"{sample.Folder}/keys.jks"), secret.Data["keys"].Span);
        Assert.Equal(secret.Name, Assert.Single(PodOf(sample).Volumes).Secret?.SecretName);
    }

    [Theory]
    [InlineData("debug")]
    [InlineData("Europe/Berlin")]
    [InlineData("db1:5432")]
    [InlineData("redis://cache.shop:6379/0")]
    [InlineData("/var/lib/my-app")]
    public void Plain_setting_stays_readable_in_a_cluster(string value)
    {
        SampleProject sample = Web($"environment: {{SETTING: '{value}'}}");
        sample.Secrets = new KnownSecrets([], [1]);

        Assert.Equal(value, Assert.Single(PodOf(sample).Containers[0].Env).Value);
    }

    [Fact]
    public void Health_check_needs_no_shell_on_nodes_of_an_earlier_release()
    {
        SampleProject sample = Web("healthcheck: {test: [CMD, /app, check]}");
        sample.Secrets = new KnownSecrets([], [1]) { NodesReadHiddenCommands = false };

        Assert.Equal(["/app", "check"], PodOf(sample).Containers[0].ReadinessProbe!.Exec!.Command);
    }

    [Fact]
    public async Task Hidden_health_check_gets_the_words_of_the_file()
    {
        const string Password = "a'b \"$HOME\" $$ $(id) `id`";
        string escaped = Password.Replace("$", "$$", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal);
        SampleProject sample = Web($"environment: {{PASSWORD: &word '{escaped}'}}, healthcheck: {{test: [CMD, printf, '<%s>', *word]}}");
        IReadOnlyList<string> command = PodOf(sample).Containers[0].ReadinessProbe!.Exec!.Command;
        var variables = All<Secret>(sample).SelectMany(secret => secret.Data).ToDictionary(one => one.Key, one => Text(one.Value));

        ToolResult check = await Tool.RunAsync(command[0], [.. command.Skip(1)], variables);

        Assert.Equal(($"<{Password}>", Password), (check.Output, variables["PASSWORD"]));
    }

    [Theory]
    [InlineData("a b", "")]
    [InlineData("it's", "' '", @"'\''", @"\", "a\nb'")]
    public void Drone_reads_the_words_of_a_hidden_command(params string[] words) =>
        Assert.Equal(words, SecretCommand.ReadLine(SecretCommand.WriteLine(words)));

    [Fact]
    public void Password_of_another_service_does_not_change_a_Job()
    {
        static string NameWith(string password)
        {
            string rest = $"  db: {{image: a, environment: {{DB_PASSWORD: $WORD}}}}\n--- .env\nWORD={password}";
            return Assert.Single(All<Job>(Web("command: psql -U postgres, x-hive: {job: true}", rest))).Name;
        }

        Assert.Equal(NameWith("postgres"), NameWith("summer"));
    }

    [Fact]
    public void New_Job_sees_each_file_of_a_folder_once()
    {
        PodSpec pod = Assert.Single(All<Job>(Web("volumes: [./rows:/rows:ro], x-hive: {job: true}", "--- rows/a\nrow"))).Spec.Template.Spec;

        Assert.Equal($"{Assert.Single(pod.Containers[0].VolumeMounts).SubPath}/a", Assert.Single(pod.Volumes[0].Secret!.Items).Path);
    }

    /// <summary>Version 0.3.0 has given the Job this name.</summary>
    [Fact]
    public void Job_of_an_earlier_release_keeps_its_name_and_does_not_run_again()
    {
        const string Name = "web-756c39fe";
        SampleProject sample = Web(
            "command: 'import ${DB_PASSWORD}', volumes: [./rows:/rows:ro], networks: [edge], x-hive: {job: true}",
            $"networks: {{edge: {{external: true}}}}\n--- rows/a\nrow\n{Variables}");
        Assert.NotEqual(Name, Assert.Single(All<Job>(sample)).Name);

        sample.PresentJobs = [Name];

        Assert.Equal(Name, Assert.Single(All<Job>(sample)).Name);
    }

    [Fact]
    public void Name_of_a_pushed_folder_cannot_be_computed_from_a_guess()
    {
        static string ImageWith(byte salt)
        {
            SampleProject sample = Web("volumes: [./site:/www:ro]", $"--- site/photo\n{new string('a', 200_000)}");
            sample.Secrets = new KnownSecrets([], [salt]);
            return Assert.Single(PodOf(sample).Volumes).Image!.Reference;
        }

        Assert.NotEqual(ImageWith(salt: 1), ImageWith(salt: 2));
    }

    [Fact]
    public void Name_of_a_Secret_cannot_be_computed_from_a_guess_and_stays_with_its_content()
    {
        static Secret SecretOf(string password, byte salt, params Secret[] present)
        {
            SampleProject sample = Web("env_file: file", $"--- file\nPASSWORD={password}");
            sample.Secrets = new KnownSecrets(present, [salt]);
            return Assert.Single(All<Secret>(sample));
        }
        Secret first = SecretOf("summer", salt: 1);

        Assert.NotEqual(first.Name, SecretOf("summer", salt: 2).Name);
        Assert.Equal(first.Name, SecretOf("summer", salt: 2, first).Name);
        Assert.NotEqual(first.Name, SecretOf("winter", salt: 2, first).Name);
    }

    private static string Text(Bytes value) => System.Text.Encoding.UTF8.GetString(value.Span);

    private static string ReadAsViewer(SampleProject sample)
    {
        Translation? translation = sample.Translate();
        Assert.True(translation is not null, string.Join('\n', sample.Remarks.InOrder));
        return string.Concat(translation.Objects.Where(one => one.Kind != nameof(Secret)).Select(one => one.Document.ToJsonString()));
    }
}
