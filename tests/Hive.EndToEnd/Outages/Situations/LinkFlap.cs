using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class LinkFlap() : Situation(
    "link-flap", 2, "a machine's interface goes down and up")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.LinkDown, scene.LastAsync);
}
