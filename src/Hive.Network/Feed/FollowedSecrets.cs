using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network.Feed;

internal readonly record struct SecretName(string Namespace, string Name)
{
    public override string ToString() => $"{Namespace}/{Name}";
}

/// <summary>Follows single Secrets, because a node may not list them, and keeps what is read from each.</summary>
/// <param name="folderName">Where they are stored for a start without queens.</param>
/// <param name="read">Gets a Secret and the value of its previous version.</param>
internal sealed class FollowedSecrets<T>(KubernetesClient client, NodeNetworkOptions options, string folderName, Func<Secret, T?, T?> read)
    : IAsyncDisposable where T : class
{
    private readonly string _folder = options.StateFile(folderName);
    private ImmutableDictionary<SecretName, Entry> _entries = [];
    private bool _isApplied;

    /// <summary>Null while the Secret is unknown or unusable.</summary>
    public T? Find(SecretName name) => Volatile.Read(ref _entries).GetValueOrDefault(name)?.Value;

    /// <summary>Completes when each followed Secret was read once, or found missing.</summary>
    public Task FirstReads => Task.WhenAll(_entries.Values.Select(entry => entry.FirstRead.Task));

    /// <summary>Follows exactly these Secrets.</summary>
    public async Task FollowAsync(IEnumerable<SecretName> names)
    {
        HashSet<SecretName> wanted = [.. names];
        if (_isApplied && wanted.SetEquals(_entries.Keys)) return;
        _isApplied = true;
        foreach ((SecretName name, Entry gone) in _entries.Where(entry => !wanted.Contains(entry.Key)))
        {
            Volatile.Write(ref _entries, _entries.Remove(name));
            await gone.DisposeAsync();
        }
        foreach (SecretName name in wanted.Except(_entries.Keys)) Volatile.Write(ref _entries, _entries.Add(name, Start(name)));
        // A Secret that is no longer used must not stay on the disk.
        if (!Directory.Exists(_folder)) return;
        foreach (string unused in Directory.GetFiles(_folder).Except(wanted.SelectMany(one => new[] { FileOf(one), FileOf(one) + ".new" })))
        {
            File.Delete(unused);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Entry entry in _entries.Values) await entry.DisposeAsync();
    }

    private string FileOf(SecretName name) =>
        Path.Combine(_folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name.ToString()))));

    private Entry Start(SecretName name)
    {
        var followed = new Followed<Secret>(
            $"/api/v1/namespaces/{name.Namespace}/secrets?fieldSelector={Uri.EscapeDataString($"metadata.name={name.Name}")}",
            FileOf(name));
        var entry = new Entry();
        void Read()
        {
            entry.Value = followed.All().FirstOrDefault() is { } secret ? read(secret, entry.Value) : null;
            entry.FirstRead.TrySetResult();
        }
        entry.Loops = options.Loops.Start(followed.Loops("secrets", client, options, Read));
        return entry;
    }

    private sealed class Entry : IAsyncDisposable
    {
        public TaskCompletionSource FirstRead { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public LoopGroup? Loops { get; set; }

        public T? Value { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public ValueTask DisposeAsync() => Loops?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
