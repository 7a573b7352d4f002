using System.Net;
using System.Security.Cryptography.X509Certificates;
using Hive.EndToEnd.Failovers;
using Hive.EndToEnd.Holdings;
using Hive.EndToEnd.Shop.Steps;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Shop;

/// <summary>Three machines with the open shop, its owner and its visitor.</summary>
internal abstract class ShopBed(BedContext context, RackOptions options) : TestBed
{
    public const string StandbyVolumes = "{x-hive: {class: standby, size: 200m}}";

    /// <summary>For steps that are about data, so that a slow answer on a busy machine is no failure.</summary>
    public static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(15);

    public static string[] Programs => ["runc", "sqlite3", "/usr/lib/postgresql"];

    protected BedContext Context => context;

    protected Rack Rack { get; } = new(options, context.Say);

    protected Owner Owner { get; private set; } = null!;

    protected Visitor Visitor { get; private set; } = null!;

    protected StandbyShop Shop => field ??= new StandbyShop(Owner, Visitor, context.Cancellation);

    protected IPAddress Address { get; private set; } = IPAddress.None;

    protected X509Certificate2 Certificate { get; private set; } = null!;

    protected virtual string VolumeOptions => StandbyVolumes;

    protected virtual TimeSpan VisitorPatience => LongPatience;

    public override async Task StartAsync()
    {
        await StartClusterAsync();
        Owner = new Owner(Rack, context.Say) { VolumeOptions = VolumeOptions };
        Address = await AddressMoves.SetUpAsync(Owner);
        Certificate = await Owner.OpenShopAsync();
        Visitor = new Visitor(Rack.Site, Address, Certificate, VisitorPatience);
    }

    public override Task TakeCensusAsync() => Census.MustBeCleanAsync(Rack, context.Cancellation);

    public override async Task DescribeAsync()
    {
        if (Owner is null) return;
        string[] commands = ["status", "why -A", "volume list", "get pods -A -o wide", $"get events -n {Owner.Namespace}"];
        foreach (string command in commands)
        {
            try
            {
                context.Say(await AskAsync(command));
            }
            catch (TimeoutException silence)
            {
                context.Say(silence.Message);
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (Visitor is not null) await Visitor.DisposeAsync();
        Certificate?.Dispose();
        Owner?.Dispose();
        await Rack.DisposeAsync();
    }

    /// <summary>Returns when all nodes are ready.</summary>
    protected virtual async Task StartClusterAsync()
    {
        await Rack.StartAsync(context.Cancellation);
        await Wait.UntilAsync(Rack.View.NodesProblemAsync, context.Cancellation);
    }

    /// <summary>Returns all that a command of <c>hive</c> prints.</summary>
    protected virtual async Task<string> AskAsync(string command) => (await Rack.HiveAsync(command.Split(' '))).All;
}
