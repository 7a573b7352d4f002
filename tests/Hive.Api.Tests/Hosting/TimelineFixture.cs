using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.Api.Branches;
using Hive.Api.History;
using Hive.Configuration;
using Hive.Objects;
using Hive.Store;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Hive.Api.Tests.Hosting;

/// <summary>An API server with a timeline in a temporary folder, and with encrypted Secrets.</summary>
public sealed class TimelineFixture : IAsyncDisposable, ILogger
{
    public const string Maps = "/api/v1/namespaces/default/configmaps";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _root = Directory.CreateTempSubdirectory("hive-timeline-").FullName;

    private TimelineFixture(TimeProvider time, IRehearsals? rehearsals)
    {
        var keys = new EncryptionKeyFile(Path.Combine(_root, EncryptionKeyFile.FileName));
        keys.Save(EncryptionKeys.None.With(new EncryptionKey("one", new byte[EncryptionKey.Bytes])).WritingWith("one"));
        Api = new ApiFixture { Storage = new StorageCodec(keys.Load()), KeyFile = keys, Time = time, Rehearsals = rehearsals };
    }

    public ApiFixture Api { get; }

    public string Folder => Path.Combine(_root, TimelineKeeper.FolderName);

    public string[] Files => [.. Directory.GetFiles(Folder, "*.records").Order(StringComparer.Ordinal)];

    public long Revision => Api.Queen.Store.Revision.Value;

    public ConcurrentQueue<string> Logged { get; } = new();

    /// <param name="prepare">Gets the folder before the timeline opens it.</param>
    public static async Task<TimelineFixture> StartAsync(
        TimeProvider? time = null, Action<string>? prepare = null, IRehearsals? rehearsals = null)
    {
        var fixture = new TimelineFixture(time ?? TimeProvider.System, rehearsals);
        prepare?.Invoke(fixture.Folder);
        fixture.Open();
        await fixture.Api.InitializeAsync();
        await fixture.UntilOpenedAsync();
        return fixture;
    }

    /// <summary>Stops the server and the timeline, and starts them on the same store.</summary>
    public async Task RestartAsync(Action? meanwhile = null)
    {
        await Api.StopServerAsync();
        await Api.Timeline!.DisposeAsync();
        Api.Queen.Store.Tap = null;
        meanwhile?.Invoke();
        Open();
        await Api.StartServerAsync();
        await UntilOpenedAsync();
    }

    /// <summary>Creates or changes a ConfigMap, and returns the revision.</summary>
    public async Task<long> SetAsync(string name, string value)
    {
        string body = $$$"""{"metadata":{"name":"{{{name}}}"},"data":{"value":"{{{value}}}"}}""";
        bool exists = Api.Queen.Store.Snapshot().Get(Storage.KeySpace.Bytes($"/registry/configmaps/default/{name}")) is not null;
        await (exists ? Api.PutAsync($"{Maps}/{name}", body) : Api.PostAsync(Maps, body));
        return Revision;
    }

    /// <summary>Makes the store forget all that is before its present revision.</summary>
    public async Task CompactAsync()
    {
        await Api.Queen.ProposeAsync(new MutateCommand(new PutOperation("other"u8.ToArray(), "1"u8.ToArray())), default);
        Assert.Equal(StoreError.None, (await Api.Queen.ProposeAsync(new CompactCommand(Api.Queen.Store.Revision), default)).Applied!.Error);
    }

    public async Task ConfigureAsync(Setting setting, string value)
    {
        var put = new PutOperation(Storage.StoredSettings.Key, ClusterSettings.Defaults.With(setting, value).ToJson());
        await Api.Queen.ProposeAsync(new MutateCommand(put), default);
        await SettleAsync();
    }

    public async Task SettleAsync() => Assert.True(await Api.Timeline!.SettleAsync(Patience, default), string.Join('\n', Logged));

    public async Task<JsonNode[]> EntriesAsync(string query = "", HttpClient? client = null)
    {
        await SettleAsync();
        return [.. (await (client ?? Api.Admin).AskAsync($"GET /hive/v1/timeline?{query}", 200))["entries"]!.AsArray().OfType<JsonNode>()];
    }

    /// <summary>The type and the name of each entry, newest first.</summary>
    public async Task<string[]> ToldAsync(string query = "resource=configmaps", HttpClient? client = null) =>
        [.. (await EntriesAsync(query, client)).Select(entry => $"{entry["type"]} {entry["object"]?["name"]}".Trim())];

    public async Task<string> ValueAtAsync(object when, string name) =>
        $"{(await Api.GetAsync($"/history/{when}{Maps}/{name}"))["data"]!["value"]}";

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        await Api.Timeline!.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Logged.Enqueue($"{formatter(state, exception)} {exception}");

    /// <summary>
    /// Waits for the timeline's first turn, which ends a file. A late one would divide the test's records
    /// between two files. The turn may fail, because some tests give it a broken folder.
    /// </summary>
    private async Task UntilOpenedAsync() => await Api.Timeline!.SettleAsync(Patience, default);

    private void Open()
    {
        var limits = new TimelineLimits
        {
            SyncEvery = TimeSpan.FromMilliseconds(200),
            SettleTimeout = Patience,
            FillPause = (TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(100)),
        };
        Api.Timeline = new TimelineKeeper(Folder, "test", this, limits, Api.Time);
        Api.Queen.Store.Tap = Api.Timeline.Tap;
        Api.Timeline.Start(Api.Queen, Api.Storage);
    }
}
