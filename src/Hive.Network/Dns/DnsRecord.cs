using System.Net;
using System.Net.Sockets;

namespace Hive.Network.Dns;

/// <summary>Record types, with their numbers on the wire.</summary>
public enum DnsType : ushort
{
    A = 1,
    Ns = 2,
    Cname = 5,
    Soa = 6,
    Ptr = 12,
    Txt = 16,
    Aaaa = 28,
    Srv = 33,
    Any = 255,
}

/// <summary>Response codes, with their numbers on the wire.</summary>
public enum DnsCode : byte
{
    Ok = 0,
    FormatError = 1,
    ServerFailure = 2,
    NoSuchName = 3,
    NotImplemented = 4,
    Refused = 5,
}

/// <summary>The question of a query.</summary>
/// <param name="Name">In lower case, without the final dot.</param>
public readonly record struct DnsQuestion(string Name, DnsType Type)
{
    /// <summary>The address of the client. Null for an answer that all clients may get.</summary>
    public IPAddress? Asker { get; init; }
}

/// <summary>A record of the answer.</summary>
/// <param name="Name">The name that the record belongs to, in lower case, without the final dot.</param>
public abstract record DnsRecord(string Name, DnsType Type)
{
    /// <summary>Default time-to-live in seconds. It is short, because pods come and go.</summary>
    public const uint UsualLife = 5;

    public uint Life { get; init; } = UsualLife;

    /// <summary>The type of record that holds an address.</summary>
    public static DnsType TypeOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6 ? DnsType.Aaaa : DnsType.A;

    /// <summary>A record of type A or AAAA.</summary>
    public sealed record Address(string Name, IPAddress Value) : DnsRecord(Name, TypeOf(Value));

    /// <summary>A record that refers to another name: CNAME, NS or PTR.</summary>
    public sealed record Pointer(string Name, DnsType Type, string Target) : DnsRecord(Name, Type);

    public sealed record Server(string Name, int Port, string Target) : DnsRecord(Name, DnsType.Srv);

    public sealed record Text(string Name, string Value) : DnsRecord(Name, DnsType.Txt);

    /// <summary>
    /// Accompanies an answer without records, and states how long that answer may be cached.
    /// </summary>
    public sealed record Authority(string Name) : DnsRecord(Name, DnsType.Soa);
}

/// <summary>An answer about the cluster.</summary>
/// <param name="Additional">Addresses of the names in the records, so that clients need not ask
/// again.</param>
public sealed record DnsAnswer(DnsCode Code, IReadOnlyList<DnsRecord> Records, IReadOnlyList<DnsRecord> Additional)
{
    public static readonly DnsAnswer NoSuchName = new(DnsCode.NoSuchName, [], []);

    /// <summary>The name exists but has no record of this type.</summary>
    public static readonly DnsAnswer Nothing = new(DnsCode.Ok, [], []);
}
