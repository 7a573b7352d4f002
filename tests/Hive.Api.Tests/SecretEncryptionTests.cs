using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Branches;
using Hive.Api.Tests.Hosting;
using Hive.Configuration;
using Hive.Objects;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Secrets are encrypted in the store, and clients do not notice it.</summary>
public sealed class SecretEncryptionTests : IAsyncLifetime
{
    private const string Secrets = "/api/v1/namespaces/default/secrets", Encoded = "aHVudGVyMg==";

    private readonly string _folder = Directory.CreateTempSubdirectory("hive-keys-").FullName;
    private readonly ApiFixture _api;

    public SecretEncryptionTests()
    {
        var file = new EncryptionKeyFile(Path.Combine(_folder, EncryptionKeyFile.FileName));
        file.Save(EncryptionKeys.None.With(Key("one")).WritingWith("one"));
        _api = new ApiFixture { Storage = new StorageCodec(file.Load()), KeyFile = file, Rehearsals = new NoControlPlane() };
    }

    private static EncryptionKey Key(string name) => new(name, [.. Enumerable.Repeat((byte)name[0], EncryptionKey.Bytes)]);

    public Task InitializeAsync() => _api.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private Task<JsonNode> MakeAsync(string name) =>
        _api.PostAsync(Secrets, $$$"""{"metadata":{"name":"{{{name}}}"},"data":{"password":"{{{Encoded}}}"}}""");

    private Task<JsonNode> LabelAsync(int number) =>
        _api.PatchAsync($"{Secrets}/s{number % 150}", new JsonObject
        {
            ["metadata"] = new JsonObject { ["labels"] = new JsonObject { ["n"] = $"{number}" } },
        }.ToJsonString());

    private static byte[] Place(string name) => Encoding.UTF8.GetBytes($"/registry/secrets/default/{name}");

    private KeyValue Stored(string name) => _api.Queen.Store.Snapshot().Get(Place(name))!;

    private Task PutRawAsync(string name, byte[] value) =>
        _api.Queen.ProposeAsync(new MutateCommand(new PutOperation(Place(name), value, LeaseId.None)), default).AsTask();

    private async Task RotateAsync(string name)
    {
        await _api.PostAsync("/hive/v1/encryption/keys", $$"""{"name":"{{name}}","key":"{{Key(name).Base64}}"}""", HttpStatusCode.OK);
        await _api.PostAsync($"/hive/v1/encryption/keys/{name}/use", "", HttpStatusCode.OK);
    }

    [Fact]
    public async Task Exported_state_contains_no_plain_value_of_a_secret()
    {
        await MakeAsync("db");
        var state = new MemoryStream();
        foreach (ReadOnlyMemory<byte> chunk in _api.Queen.Store.Snapshot().Export()) state.Write(chunk.Span);
        string text = Encoding.Latin1.GetString(state.ToArray());
        Assert.Contains("/registry/secrets/default/db", text, StringComparison.Ordinal);
        Assert.DoesNotContain(Encoded, text, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Get_list_watch_history_and_branch_return_the_decrypted_secret()
    {
        string revision = (string)(await MakeAsync("db"))["metadata"]!["resourceVersion"]!;
        static string? Password(JsonNode? secret) => (string?)secret?["data"]?["password"];
        Assert.Equal(Encoded, Password(await _api.GetAsync($"{Secrets}/db")));
        Assert.Equal(Encoded, Password((await _api.GetAsync(Secrets))["items"]![0]));
        await using (WatchReader watch = await WatchReader.OpenAsync(_api.Admin, $"{Secrets}?watch=1&resourceVersion=0"))
        {
            Assert.Equal(Encoded, Password((await watch.NextAsync())!["object"]));
        }
        Assert.Equal(Encoded, Password(await _api.GetAsync($"/history/{revision}{Secrets}/db")));
        string branch = (string)(await _api.PostAsync("/branches", ""))["path"]!;
        Assert.Equal(Encoded, Password(await _api.GetAsync($"{branch}{Secrets}/db")));
    }

    [Fact]
    public async Task Update_without_changes_creates_no_revision()
    {
        JsonNode made = await MakeAsync("db");
        JsonNode same = await _api.PutAsync($"{Secrets}/db", made.ToJsonString());
        Assert.Equal((string?)made["metadata"]!["resourceVersion"], (string?)same["metadata"]!["resourceVersion"]);
    }

    [Fact]
    public async Task Update_of_an_old_version_is_a_conflict()
    {
        JsonNode made = await MakeAsync("db");
        await _api.PatchAsync($"{Secrets}/db", """{"metadata":{"labels":{"a":"b"}}}""");
        made["metadata"]!["labels"] = new JsonObject { ["c"] = "d" };
        await _api.PutAsync($"{Secrets}/db", made.ToJsonString(), HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Tampered_value_is_an_error_and_not_an_empty_secret()
    {
        await MakeAsync("db");
        byte[] changed = Stored("db").Value.ToArray();
        changed[^1] ^= 1;
        await PutRawAsync("db", changed);
        JsonNode refused = await _api.GetAsync($"{Secrets}/db", HttpStatusCode.InternalServerError);
        Assert.Contains("/registry/secrets/default/db cannot be read: its encrypted value was changed", (string?)refused["message"],
            StringComparison.Ordinal);
        await _api.PatchAsync($"{Secrets}/db", """{"metadata":{"labels":{"a":"b"}}}""", expected: HttpStatusCode.InternalServerError);
        Assert.Equal(changed, Stored("db").Value.ToArray());
    }

    [Fact]
    public async Task Secret_that_cannot_be_decrypted_can_be_deleted()
    {
        await MakeAsync("db");
        await PutRawAsync("db", Key("lost").Encrypt(Place("db"), "{}"u8));
        await _api.DeleteAsync($"{Secrets}/db");
        await _api.GetAsync($"{Secrets}/db", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Key_can_be_rotated_while_clients_write()
    {
        for (int i = 0; i < 150; i++) await MakeAsync($"s{i}");
        using var stop = new CancellationTokenSource();
        Task<int> writer = Task.Run(async () =>
        {
            int written = 0;
            for (; !stop.IsCancellationRequested; written++) await LabelAsync(written);
            return written;
        });
        await RotateAsync("two");
        JsonNode answer;
        do answer = await _api.PostAsync("/hive/v1/encryption/rewrite", "", HttpStatusCode.OK);
        while ((int)answer["left"]! > 0);
        await stop.CancelAsync();
        int last = await writer;
        JsonNode state = await _api.GetAsync("/hive/v1/encryption");
        Assert.Equal("two", (string?)state["writing"]);
        Assert.Equal("""{"two":150}""", state["objects"]!.ToJsonString());
        // The object has the label of every last write, so no write was lost during the change of the key.
        for (int n = Math.Max(0, last - 150); n < last; n++)
        {
            Assert.Equal($"{n}", (string?)(await _api.GetAsync($"{Secrets}/s{n % 150}"))["metadata"]!["labels"]!["n"]);
        }
    }

    [Fact]
    public async Task Encryption_can_be_switched_on_in_a_running_cluster()
    {
        var old = new ApiFixture { KeyFile = new EncryptionKeyFile(Path.Combine(_folder, "old.keys")) };
        await old.InitializeAsync();
        await old.PostAsync(Secrets, $$$"""{"metadata":{"name":"db"},"data":{"password":"{{{Encoded}}}"}}""");
        await old.PostAsync("/hive/v1/encryption/keys", $$"""{"name":"one","key":"{{Key("one").Base64}}"}""", HttpStatusCode.OK);
        Assert.Null((await old.GetAsync("/hive/v1/encryption"))["writing"]);
        await old.PostAsync("/hive/v1/encryption/keys/one/use", "", HttpStatusCode.OK);
        await old.PostAsync("/hive/v1/encryption/rewrite", "", HttpStatusCode.OK);
        Assert.Equal("""{"one":1}""", (await old.GetAsync("/hive/v1/encryption"))["objects"]!.ToJsonString());
        Assert.Equal(Encoded, (string?)(await old.GetAsync($"{Secrets}/db"))["data"]!["password"]);
        await old.DisposeAsync();
    }

    [Fact]
    public async Task Key_that_is_still_in_use_cannot_be_removed()
    {
        await MakeAsync("db");
        await RotateAsync("two");
        JsonNode refused = await _api.PostAsync("/hive/v1/encryption/keys/one/forget", "", HttpStatusCode.BadRequest);
        Assert.Contains("1 objects need the key one", (string?)refused["message"], StringComparison.Ordinal);
        await _api.PostAsync("/hive/v1/encryption/rewrite", "", HttpStatusCode.OK);
        await _api.PostAsync("/hive/v1/encryption/keys/one/forget", "", HttpStatusCode.OK);
        Assert.Equal(Encoded, (string?)(await _api.GetAsync($"{Secrets}/db"))["data"]!["password"]);
    }

    [Fact]
    public async Task Only_administrators_can_read_or_change_keys()
    {
        HttpClient eve = _api.Client(_api.Authority.Issue("eve", "staff"));
        await ApiFixture.SendAsync(eve, HttpMethod.Get, "/hive/v1/encryption", null, HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(eve, HttpMethod.Post, "/hive/v1/encryption/rewrite", "", HttpStatusCode.Forbidden);
    }

    private sealed class NoControlPlane : IRehearsals
    {
        public byte[] Run(PlanRun run) => "{}"u8.ToArray();

        public byte[]? Explain(StoreSnapshot now, string space, string pod, CancellationToken cancellation) => null;
    }
}
