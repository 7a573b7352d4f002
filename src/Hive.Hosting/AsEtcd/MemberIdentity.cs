using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Configuration;
using Hive.Journal;
using Hive.Platform;
using Hive.Primitives;
using Hive.Queen;

namespace Hive.Hosting.AsEtcd;

/// <summary>A member with which a cluster began.</summary>
internal sealed record Founder(string Id, string Name, string Peer);

/// <summary>
/// Who a member is: the file <c>member.json</c>. It is written once, so that the flags for founding have
/// no effect afterwards, as in etcd. Ids are hexadecimal.
/// </summary>
/// <param name="Level">The lowest format level that can read the file.</param>
/// <param name="Founders">Empty for a member that was added later.</param>
internal sealed record MemberIdentity(int Level, string Cluster, string Member, IReadOnlyList<Founder> Founders)
{
    public const int OwnLevel = (int)FormatLevel.Rebuild;

    private const string FileName = "member.json";

    /// <summary>Up to this revision, the writes in etcd's folder were restored or given up. Null if that is unknown.</summary>
    public long? EtcdRevision { get; init; }

    /// <summary>The revision at which a restore has begun this member. Null if there was none, or if it is unknown.</summary>
    public long? FirstRevision { get; init; }

    /// <summary>The folder of Hive's files. It lies beside etcd's <c>member</c>, which stays as it is.</summary>
    public static string FolderIn(string dataDir) => Path.Combine(Path.GetFullPath(dataDir), "hive");

    public static string Text(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Null if the member has not been founded, added or restored yet.</summary>
    /// <exception cref="UsageException">The file is damaged, or of a later version.</exception>
    public static MemberIdentity? Load(string folder)
    {
        string file = Path.Combine(folder, FileName);
        const string Remedy = "move that folder away, and add the member again (`etcdctl member remove`, `member add`)";
        if (!File.Exists(file))
        {
            return Directory.Exists(StateIn(folder)) ? throw new UsageException($"{file} is missing: {Remedy}") : null;
        }
        try
        {
            using JsonDocument text = DeepJson.Document(SystemFile.ReadBytes(file));
            UnknownFormatException.ThrowIfAbove(text.RootElement.GetProperty("level").GetInt32(), file);
            MemberIdentity read = text.Deserialize(MemberIdentityJson.Default.MemberIdentity)!;
            string[] ids = [read.Cluster, read.Member, .. read.Founders.Select(founder => founder?.Id ?? "")];
            return ids.All(id => QueenEntry.ParseId(id) is not null) ? read : throw new FormatException();
        }
        catch (UnknownFormatException later)
        {
            throw new UsageException(later.Message);
        }
        catch (Exception damaged) when (damaged is JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            throw new UsageException($"{file} is damaged: {Remedy}");
        }
    }

    /// <summary>Writes the file durably.</summary>
    /// <exception cref="UsageException">The disk is full.</exception>
    public void Save(string folder)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(this, MemberIdentityJson.Default.MemberIdentity);
        if (new LinuxDisk(folder).Replace(FileName, json) != DiskStatus.Ok) throw new UsageException($"the disk of {folder} is full");
    }

    /// <summary>The options that say who the member is, and where its files are.</summary>
    public QueenOptions ToOptions(string folder) => new()
    {
        Disk = new LinuxDisk(StateIn(folder)),
        Mark = new MarkPlace(new LinuxDisk(folder), "member.founded", Path.Combine(folder, "member.founded")),
        Cluster = new ClusterId(Parse(Cluster)),
        Self = new MemberId(Parse(Member)),
        RunsAsEtcd = true,
        InitialMembers =
            [.. Founders.Select(one => new QueenMember(new MemberId(Parse(one.Id)), one.Name, [one.Peer], [], IsLearner: false))],
    };

    private static string StateIn(string folder) => Path.Combine(folder, "state");

    private static ulong Parse(string id) => QueenEntry.ParseId(id) ?? throw Invariant.Fail($"the id {id}");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MemberIdentity))]
internal sealed partial class MemberIdentityJson : JsonSerializerContext;
